package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.Set;

/** An error response (source of the codes: Amazon S3 API Reference, "Error responses"). */
record S3Error(int status, String code, String message) {

  private static final int MAX_TEXT_CHARS = 200;
  private static final Set<Integer> RETRIABLE_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> RETRIABLE_CODES =
      Set.of("RequestTimeout", "OperationAborted", "BadDigest");

  static S3Error of(HttpResponse<byte[]> response) {
    Optional<S3Document> body = S3Document.parse(response.body());
    return new S3Error(
        response.statusCode(),
        body.map(it -> printable(it.text("Code"))).orElse(""),
        body.map(it -> printable(it.text("Message"))).orElse(""));
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)).replaceAll("\\p{Cc}", " ");
  }

  boolean isRetriable() {
    return RETRIABLE_STATUSES.contains(status) || RETRIABLE_CODES.contains(code);
  }

  /**
   * Maps the error by its code. The status would not suffice, because both a missing object and a
   * missing bucket give 404.
   */
  ArchiveException toException(String bucketUrl, String method, String key) {
    return switch (code) {
      case "NoSuchKey", "NoSuchVersion" -> ArchiveException.damaged(key, "is missing", null);
      case "InvalidRange" -> ArchiveException.damaged(key, "is truncated", null);
      default ->
          ArchiveException.unavailable(
              "the bucket %s answered %s /%s with %s %s %s"
                  .formatted(bucketUrl, method, key, status, code, message)
                  .strip(),
              code.equals("AccessDenied") ? permissionRemedy(method, key) : remedy(),
              null);
    };
  }

  /**
   * Returns the remedy for a denied request. The remedy for a read includes {@code s3:ListBucket},
   * because without that permission S3 reports a missing object as access denied.
   */
  private static String permissionRemedy(String method, String key) {
    return "Check that the bucket exists, and allow the access key "
        + switch (method) {
          case "PUT" -> "s3:PutObject, and with a lock s3:PutObjectRetention.";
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
          "Correct escrowmq.archive.access-key or the secret.";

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
