package io.escrowmq.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.s3.AccessKeyCredentials;
import io.escrowmq.archive.s3.ProfileFileCredentials;
import io.escrowmq.archive.s3.S3Credentials;
import io.escrowmq.archive.s3.S3Encryption;
import io.escrowmq.archive.s3.WebIdentityCredentials;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The headers for credentials and encryption. The bucket and the token service are fakes on
 * loopback.
 */
final class S3CredentialsTest {

  @AutoClose private final FakeS3Server s3 = new FakeS3Server(TimeSource.system());
  @TempDir private Path directory;
  private final List<String> tokenRequests = new CopyOnWriteArrayList<>();

  @Test
  void idSecretAndSessionTokenRotateTogether() throws IOException {
    Path file = write("[only]\naws_access_key_id=A\naws_secret_access_key=a");
    S3Credentials credentials = new ProfileFileCredentials(file);
    Bucket bucket = s3.client(ObjectLock.Mode.OFF, credentials, S3Encryption.BUCKET_DEFAULT);
    assertSignedWith(bucket, "A", null);
    write(
        "[other]\n[default]\naws_access_key_id=B\naws_secret_access_key=b\naws_session_token=t/+=");
    assertSignedWith(bucket, "B", "t/+=");
    assertThat(credentials.resolve().secretAccessKey()).isEqualTo("b");
  }

  @ParameterizedTest
  @CsvSource({
    "'',[default] is missing",
    "[a]|[b],[default] is missing",
    "[default]|aws_access_key_id=A,aws_secret_access_key",
    "[default]|hush,line 2",
    "[default]|aws_session_token=hush hush,without spaces",
    "[default]|role_arn=hush,role_arn is not supported"
  })
  void anUnusableFileIsReportedWithoutItsValues(String content, String cause) throws IOException {
    assertThatThrownBy(new ProfileFileCredentials(write(content.replace('|', '\n')))::validate)
        .isInstanceOf(ArchiveException.class)
        .hasMessageContaining(cause)
        .hasMessageNotContaining("hush");
  }

  @Test
  void aWebIdentityIsExchangedRenewedAndCached() throws Exception {
    HttpServer sts =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0, "/", this::issue);
    sts.start();
    try {
      URI endpoint = URI.create("http://127.0.0.1:" + sts.getAddress().getPort());
      S3Credentials credentials =
          new WebIdentityCredentials(
              write("revoked"), "arn:role", endpoint, "us-east-1", SSLContext.getDefault());
      credentials.validate();
      assertThat(tokenRequests).isEmpty();
      Bucket bucket = s3.client(ObjectLock.Mode.OFF, credentials, S3Encryption.BUCKET_DEFAULT);
      assertThatThrownBy(() -> bucket.list("a/"))
          .isInstanceOf(ArchiveException.class)
          .hasMessageContaining("not trusted");
      assertThat(s3.requests).isEmpty();

      write("brief");
      // The SDK repeats a refusal for up to 5 s without a new request (CachedSupplier).
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreException(ArchiveException.class)
          .untilAsserted(() -> assertSignedWith(bucket, "id-brief", "session-brief"));
      write("lasting\n");
      assertSignedWith(bucket, "id-lasting", "session-lasting");
      assertSignedWith(bucket, "id-lasting", "session-lasting");
      assertThat(tokenRequests).hasSize(3).allMatch(it -> it.contains("RoleArn=arn%3Arole"));
    } finally {
      sts.stop(0);
    }
  }

  @Test
  void onlyUploadsRequestEncryption() {
    Bucket bucket =
        s3.client(
            ObjectLock.Mode.OFF,
            new AccessKeyCredentials("A", () -> "a"),
            new S3Encryption("aws:kms", "alias/mq"));
    StoredObject stored = bucket.put("a/b", new byte[1], ObjectLock.NONE);
    assertThat(s3.lastHeaders.getFirst("x-amz-server-side-encryption")).isEqualTo("aws:kms");
    assertThat(s3.lastHeaders.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
        .isEqualTo("alias/mq");
    bucket.get(stored, 0, 1);
    assertThat(s3.lastHeaders.getFirst("x-amz-server-side-encryption")).isNull();
  }

  private void issue(HttpExchange exchange) throws IOException {
    try (exchange) {
      String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      tokenRequests.add(form);
      String token = form.replaceAll(".*WebIdentityToken=([^&]*).*", "$1");
      boolean revoked = token.equals("revoked");
      Instant expiry =
          Instant.ofEpochMilli(TimeSource.system().nowMs())
              .plusSeconds(token.equals("brief") ? 50 : 3600);
      String xml =
          revoked
              ? "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not trusted</Message></Error></ErrorResponse>"
              : """
              <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
              <AccessKeyId>id-%1$s</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
              <SessionToken>session-%1$s</SessionToken><Expiration>%2$s</Expiration>
              </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
              """
                  .formatted(token, expiry);
      exchange.sendResponseHeaders(revoked ? 403 : 200, xml.length());
      exchange.getResponseBody().write(xml.getBytes(UTF_8));
    }
  }

  private void assertSignedWith(Bucket bucket, String id, @Nullable String sessionToken) {
    assertThat(bucket.list("a/")).isEmpty();
    assertThat(s3.lastHeaders.getFirst("Authorization")).contains("Credential=" + id + "/");
    assertThat(s3.lastHeaders.getFirst("x-amz-security-token")).isEqualTo(sessionToken);
  }

  private Path write(String content) throws IOException {
    return Files.writeString(directory.resolve("credentials"), content);
  }
}
