package io.escrowmq.protocol.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.grpc.Metadata;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Verifies the signature of a call. The header {@code authorization} contains the user name and the
 * hexadecimal HMAC-SHA1 of the header {@code x-mq-date-time} under the user's secret (source:
 * Apache RocketMQ's gRPC clients). The request itself is not signed, and the time is the client's
 * local time without a zone. An eavesdropper can therefore reuse a signature for other calls, so
 * these clients should use TLS.
 */
final class GrpcSignatures {

  private static final Metadata.Key<String> AUTHORIZATION =
      GrpcAuthenticator.headerKey("authorization");
  private static final Metadata.Key<String> DATE_TIME =
      GrpcAuthenticator.headerKey("x-mq-date-time");
  private static final String ALGORITHM = "HmacSHA1";

  /** Some clients append a region and a service to the name, separated by slashes. */
  private static final Pattern FORM =
      Pattern.compile(
          "MQv2-HMAC-SHA1 +Credential=([^,/]*)[^,]*, *SignedHeaders=x-mq-date-time,"
              + " *Signature=([0-9A-Fa-f]+)");

  private GrpcSignatures() {}

  /**
   * Returns the user that signed the call.
   *
   * @throws CallException if the call is not signed by a known user
   */
  static Principal signer(Authority authority, Metadata headers) {
    String authorization = headers.get(AUTHORIZATION);
    String time = headers.get(DATE_TIME);
    if (authorization == null || time == null) {
      throw new CallException(
          Code.UNAUTHORIZED,
          "the call is not signed, and this server requires authentication. Give the client"
              + " a user and its secret: in Java setCredentialProvider(new"
              + " StaticSessionCredentialsProvider(accessKey, secretKey))");
    }
    Matcher form = FORM.matcher(authorization);
    if (!form.matches()) {
      throw new CallException(
          Code.UNAUTHORIZED, "the header 'authorization' is not of the form MQv2-HMAC-SHA1");
    }
    String name = form.group(1);
    return authority
        .principal(name)
        .filter(Principal::canSign)
        .filter(user -> isSignature(user, time, form.group(2)))
        .orElseThrow(() ->
            new CallException(
                Code.UNAUTHORIZED,
                "the call is signed in the name of '"
                    + name
                    + "', but that user is unknown or disabled here or has a different"
                    + " secret. Check access key and secret key of the client"));
  }

  private static boolean isSignature(Principal user, String time, String given) {
    byte[] code = user.newMac(ALGORITHM).doFinal(time.getBytes(UTF_8));
    return MessageDigest.isEqual(
        HexFormat.of().formatHex(code).getBytes(UTF_8),
        given.toLowerCase(Locale.ROOT).getBytes(UTF_8));
  }
}
