package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.http.SdkHttpMethod;

/** An error response (source of the codes: Amazon S3 API Reference, "Error responses"). */
record S3Error(int status, String code, String message) {

  private static final int MAX_TEXT_CHARS = 200;
  private static final Set<Integer> RETRIABLE_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> RETRIABLE_CODES =
      Set.of("RequestTimeout", "OperationAborted", "BadDigest");

  /** The errors that affect every request to the bucket. */
  private static final Set<String> BUCKET_CODES =
      Set.of(
          "RequestTimeTooSkewed",
          "SignatureDoesNotMatch",
          "InvalidAccessKeyId",
          "ExpiredToken",
          "InvalidToken",
          "InvalidTokenId",
          "NoSuchBucket",
          "PermanentRedirect",
          "TemporaryRedirect",
          "AuthorizationHeaderMalformed");

  /** The answers, with status 400, to a version id in the format of another service. */
  private static final Set<String> FOREIGN_VERSION_CODES =
      Set.of("InvalidArgument", "InvalidVersionId");

  static S3Error of(AwsServiceException response) {
    AwsErrorDetails details = response.awsErrorDetails();
    return new S3Error(
        response.statusCode(), printable(details.errorCode()), printable(details.errorMessage()));
  }

  private static String printable(@Nullable String text) {
    return text == null
        ? ""
        : text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)).replaceAll("\\p{Cc}", " ");
  }

  boolean isRetriable() {
    return RETRIABLE_STATUSES.contains(status) || RETRIABLE_CODES.contains(code);
  }

  /**
   * Maps the error by its code. The status would not suffice, because both a missing object and a
   * missing bucket give 404.
   */
  ArchiveException toException(String bucketUrl, S3Transport.S3Request request) {
    String method = request.method().name();
    String key = request.key();
    if (isMissing(request)) {
      return ArchiveException.damaged(key, "is missing", null);
    }
    if (code.equals("InvalidRange")) {
      return ArchiveException.damaged(key, "is truncated", null);
    }
    String text =
        "the bucket %s answered %s /%s with %s %s %s"
            .formatted(bucketUrl, method, key, status, code, message)
            .strip();
    String remedy = code.equals("AccessDenied") ? permissionRemedy(method, key) : remedy();
    if ((code + message).toUpperCase(Locale.ROOT).contains("KMS")) {
      remedy =
          "Check escrowmq.archive.sse and escrowmq.archive.sse-kms-key-id, and allow kms:GenerateDataKey and kms:Decrypt on the key.";
    }
    return isRetriable() || BUCKET_CODES.contains(code)
        ? ArchiveException.unavailable(text, remedy, null)
        : ArchiveException.rejected(text, remedy);
  }

  private boolean isMissing(S3Transport.S3Request request) {
    return code.equals("NoSuchKey")
        || code.equals("NoSuchVersion")
        || (FOREIGN_VERSION_CODES.contains(code)
            && request.namesVersion()
            && request.method() != SdkHttpMethod.PUT);
  }

  /**
   * Returns the remedy for a denied request. The remedy for a read includes {@code s3:ListBucket},
   * because without that permission S3 reports a missing object as access denied.
   */
  private static String permissionRemedy(String method, String key) {
    return "Check that the bucket exists, and allow the access key "
        + switch (method) {
          case "PUT" ->
              "s3:PutObject, and with a lock s3:PutObjectRetention."
                  + " If the bucket's policy requires encryption, set escrowmq.archive.sse.";
          case "DELETE" ->
              "s3:DeleteObject and s3:DeleteObjectVersion. A locked object cannot be deleted.";
          default ->
              key.isEmpty()
                  ? "s3:ListBucket, and with a lock s3:ListBucketVersions."
                  : "s3:GetObject, s3:GetObjectVersion and s3:ListBucket.";
        };
  }

  private String remedy() {
    return switch (code) {
      case "RequestTimeTooSkewed" -> "Correct the clock of this machine or of the object store.";
      case "SignatureDoesNotMatch", "InvalidAccessKeyId" ->
          "Correct escrowmq.archive.access-key or the secret, or the key in escrowmq.archive.credentials-file.";
      case "ExpiredToken", "InvalidToken", "InvalidTokenId" ->
          "Renew the session token in escrowmq.archive.credentials-file, and check this machine's clock.";
      case "NoSuchBucket" -> "Create the bucket, or correct escrowmq.archive.url.";
      case "PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed" ->
          "Set escrowmq.archive.url and escrowmq.archive.region to the bucket's region.";
      case "InvalidObjectState" ->
          "Restore the object from its cold storage class, and remove the bucket's lifecycle rule.";
      case "NotImplemented", "InvalidRequest" ->
          "With escrowmq.archive.lock, use a bucket that has object lock enabled.";
      default -> "Check the object store; './mq archive check' tries every request.";
    };
  }
}
