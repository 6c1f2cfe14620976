package io.escrowmq.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.s3.AccessKeyCredentials;
import io.escrowmq.archive.s3.S3Address;
import io.escrowmq.archive.s3.S3Bucket;
import io.escrowmq.archive.s3.S3Encryption;
import io.escrowmq.archive.s3.S3Options;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The behaviour that Amazon's API reference describes, played by a scripted server. */
final class S3BucketTest {

  private static final StoredObject OBJECT = new StoredObject("a/b", "", 9);

  private final Queue<Reply> replies = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Bucket> opened = new ArrayList<>();
  private volatile Headers headers = new Headers();
  private volatile String versionId = "null";
  private String bucketPath = "/bucket";
  private HttpServer server;

  /** The status 0 starts a body that never ends. */
  private record Reply(int status, String body) {}

  @BeforeEach
  void start() throws IOException {
    server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0, "/", this::answer);
    server.start();
  }

  @AfterEach
  void stop() {
    opened.forEach(Bucket::close);
    server.stop(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theLastByteOfAnObjectWaitsForThePrecondition(boolean succeeds) throws Exception {
    byte[] content = new byte[100_000];
    content[content.length - 1] = 7;
    CompletableFuture<Boolean> precondition = new CompletableFuture<>();
    CompletableFuture<Integer> lastByte = new CompletableFuture<>();
    server.createContext(
        "/bucket/p/held",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readNBytes(content.length / 2);
            boolean _ = succeeds ? precondition.complete(true) : precondition.cancel(false);
            exchange.getRequestBody().readNBytes(content.length / 2 - 1);
            lastByte.complete(exchange.getRequestBody().read());
            exchange.sendResponseHeaders(200, -1);
          } catch (IOException _) {
            lastByte.complete(-1);
          }
        });
    Bucket bucket = bucket(false);

    if (succeeds) {
      bucket.putAfter(precondition, "held", content, ObjectLock.NONE);
    } else {
      assertThatThrownBy(() -> bucket.putAfter(precondition, "held", content, ObjectLock.NONE))
          .isInstanceOf(CancellationException.class);
    }
    assertThat(lastByte).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(succeeds ? 7 : -1);
  }

  @Test
  void aListingContinuesAfterAnEmptyPage() throws Exception {
    reply(
        200,
        "<R><IsTruncated>true</IsTruncated><NextContinuationToken>1+/=&amp;</NextContinuationToken></R>");
    reply(
        200,
        "<R xmlns='urn:s3'><IsTruncated>false</IsTruncated><Contents><Key>p/a/b</Key><Size>9</Size></Contents></R>");
    assertThat(bucket(false).list("a/")).containsExactly(OBJECT);
    assertThat(requests.getLast())
        .contains("continuation-token=1%2B%2F%3D%26", "list-type=2", "prefix=p%2Fa%2F");
  }

  @Test
  void aListingOfVersionsContinuesWithBothMarkers() throws Exception {
    reply(
        200,
        "<R><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker><NextVersionIdMarker>v</NextVersionIdMarker>"
            + "<DeleteMarker><Key>p/a/b</Key></DeleteMarker></R>");
    reply(
        200,
        "<R><IsTruncated>false</IsTruncated><Version><Key>p/a/b</Key>"
            + "<VersionId>1</VersionId><Size>9</Size></Version></R>");
    assertThat(bucket(true).list("a/")).containsExactly(new StoredObject("a/b", "1", 9));
    assertThat(requests.getLast()).contains("key-marker=k", "version-id-marker=v");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<R><IsTrunc",
        "<html/>",
        "<R><IsTruncated>true</IsTruncated></R>",
        "<!DOCTYPE R [<!ENTITY no 'false'>]><R><IsTruncated>&no;</IsTruncated></R>"
      })
  void anInvalidListingIsNotAnEmptyOne(String body) {
    reply(200, body);
    assertThatThrownBy(() -> bucket(false).list("a/")).hasMessageContaining("sent a listing that");
  }

  @ParameterizedTest
  @CsvSource({
    "500,InternalError",
    "503,SlowDown",
    "400,RequestTimeout",
    "409,OperationAborted",
    "400,BadDigest",
    "503,ServiceUnavailable",
    "408,Timeout",
    "429,TooManyRequests",
    "502,BadGateway",
    "504,GatewayTimeout"
  })
  void transientErrorsAreRetried(int status, String code) throws Exception {
    reply(status, "<Error><Code>" + code + "</Code></Error>");
    reply(206, "abc");
    assertThat(bucket(false).get(OBJECT, 2, 3)).asString(UTF_8).isEqualTo("abc");
    assertThat(headers.getFirst("Range")).isEqualTo("bytes=2-4");
  }

  @ParameterizedTest
  @CsvSource({
    "403,RequestTimeTooSkewed,UNAVAILABLE,clock",
    "301,PermanentRedirect,UNAVAILABLE,region",
    "404,NoSuchBucket,UNAVAILABLE,Create the bucket",
    "403,InvalidObjectState,UNAVAILABLE,lifecycle",
    "307,TemporaryRedirect,UNAVAILABLE,region",
    "400,AuthorizationHeaderMalformed,UNAVAILABLE,region",
    "403,InvalidAccessKeyId,UNAVAILABLE,access-key",
    "403,AccessDenied,UNAVAILABLE,s3:ListBucket",
    "404,NoSuchVersion,DAMAGED,Put the object back",
    "404,NoSuchKey,DAMAGED,Put the object back",
    "416,InvalidRange,DAMAGED,Put the object back"
  })
  void permanentErrorsNameTheirRemedy(
      int status, String code, ArchiveException.Reason reason, String remedy) {
    reply(status, "<Error><Code>" + code + "</Code></Error>");
    assertThatThrownBy(() -> bucket(false).get(OBJECT, 0, 1))
        .isInstanceOfSatisfying(
            ArchiveException.class,
            e -> {
              assertThat(e.reason()).isEqualTo(reason);
              assertThat(e.remedy()).contains(remedy);
            });
    assertThat(requests).hasSize(1);
  }

  @Test
  void aConnectionThatEndsWithinABodyIsNoDamage() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    server.createContext(
        "/bucket/p/a/b",
        exchange -> {
          exchange.sendResponseHeaders(206, 3);
          exchange.getResponseBody().write(new byte[attempts.incrementAndGet() == 1 ? 1 : 3]);
          exchange.getResponseBody().flush();
          exchange.getResponseBody().close();
        });
    assertThat(bucket(false).get(OBJECT, 2, 3)).hasSize(3);
    assertThat(attempts).hasValue(2);
  }

  @Test
  void aServerWithoutVersionsMayAnswerWithAPlainListing() throws Exception {
    String plain =
        "<R><IsTruncated>false</IsTruncated><Contents><Key>p/a/b</Key><Size>9</Size></Contents></R>";
    reply(200, plain);
    reply(200, plain);
    assertThat(bucket(false).listVersions("a/")).containsExactly(OBJECT);
  }

  @Test
  void aLaterLockHasAChecksum() throws Exception {
    reply(200, "");
    bucket(true)
        .lock(new StoredObject("a/b", "v", 9), new ObjectLock(ObjectLock.Mode.GOVERNANCE, 1));
    assertThat(requests.getLast()).contains("retention", "versionId=v");
    assertThat(headers.getFirst("Content-MD5")).isNotEmpty();
  }

  @Test
  void anUploadHasThreeAttempts() throws Exception {
    IntStream.range(0, 5).forEach(_ -> reply(503, "<Error><Code>SlowDown</Code></Error>"));
    reply(200, "");
    Bucket bucket = bucket(false);
    assertThatThrownBy(() -> bucket.put("a/b", new byte[9], ObjectLock.NONE))
        .hasMessageContaining("SlowDown");
    assertThat(requests).hasSize(3);
    assertThat(bucket.put("a/b", new byte[9], ObjectLock.NONE)).isEqualTo(OBJECT);
  }

  @Test
  void aVirtualHostedRequestHasNoBucketInItsPath() throws Exception {
    bucketPath = "";
    reply(206, "abc");
    reply(200, "<R><IsTruncated>false</IsTruncated></R>");
    Bucket bucket = bucket(false);
    assertThat(bucket.get(OBJECT, 2, 3)).hasSize(3);
    assertThat(bucket.list("a/")).isEmpty();
    assertThat(requests.getFirst()).isEqualTo("GET /p/a/b");
    assertThat(requests.getLast()).startsWith("GET /?");
    assertThat(headers.getFirst("Authorization")).containsPattern("SignedHeaders=(\\S+;)?host;");
  }

  @Test
  void anIgnoredRangeAndAStalledBodyAreErrors() {
    reply(200, "123456789");
    assertThatThrownBy(() -> bucket(false).get(OBJECT, 2, 3))
        .hasMessageContaining("ignored the byte range");
    reply(0, "");
    assertThatThrownBy(() -> bucket(false, Duration.ofMillis(200)).get(OBJECT, 2, 3))
        .hasMessageContaining("no response within");
  }

  @Test
  void aLockedObjectHasAChecksumAndIsAddressedByItsVersion() throws Exception {
    IntStream.range(0, 4).forEach(_ -> reply(200, ""));
    Bucket bucket = bucket(true);
    ObjectLock lock =
        new ObjectLock(
            ObjectLock.Mode.COMPLIANCE, Instant.parse("2034-01-01T00:00:00.5Z").toEpochMilli());
    assertThatThrownBy(() -> bucket.put("a/b", new byte[1], lock))
        .hasMessageContaining("did not lock");

    versionId = "v+1";
    StoredObject stored = bucket.put("a/b", "abc".getBytes(UTF_8), lock);
    assertThat(headers.getFirst("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
    assertThat(headers.getFirst("x-amz-object-lock-mode")).isEqualTo("COMPLIANCE");
    assertThat(headers.getFirst("x-amz-object-lock-retain-until-date"))
        .isEqualTo("2034-01-01T00:00:01Z");
    bucket.delete(stored);
    assertThat(requests.getLast()).isEqualTo("DELETE /bucket/p/a/b?versionId=v%2B1");
  }

  @Test
  void versionsAreOrderedByTimeWhateverTheServersOrder() throws Exception {
    String version =
        "<Version><Key>p/a/b</Key><VersionId>%s</VersionId><Size>9</Size><LastModified>%s-01-01T00:00:00.000Z</LastModified></Version>";
    reply(
        200,
        "<R><IsTruncated>false</IsTruncated>"
            + version.formatted("old", 2027)
            + version.formatted("new", 2028)
            + "</R>");
    assertThat(bucket(true).list("a/")).map(StoredObject::versionId).containsExactly("new", "old");
  }

  @Test
  void foldersAreTheCommonPrefixesOfAllPages() throws Exception {
    reply(
        200,
        "<R><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker><CommonPrefixes><Prefix>p/a/b/</Prefix></CommonPrefixes></R>");
    reply(
        200,
        "<R><IsTruncated>false</IsTruncated><CommonPrefixes><Prefix>p/a/c/</Prefix></CommonPrefixes></R>");
    assertThat(bucket(true).folders("a/")).containsExactly("a/b/", "a/c/");
    assertThat(requests.getLast())
        .contains("delimiter=%2F", "key-marker=k")
        .doesNotContain("version-id-marker");
  }

  @Test
  void aRepeatedDeletionSucceeds() throws Exception {
    reply(404, "<Error><Code>NoSuchVersion</Code></Error>");
    bucket(true).delete(OBJECT);
    assertThat(requests).containsExactly("DELETE /bucket/p/a/b");
  }

  /** Parses addresses only; no request is sent. */
  @ParameterizedTest
  @CsvSource({
    "https://s3.example:9000/b/p/q/,https://s3.example:9000/b,p/q/",
    "https://s3.eu-west-1.amazonaws.com/b,https://s3.eu-west-1.amazonaws.com/b,''",
    "https://b.s3.eu-west-1.amazonaws.com/p,https://b.s3.eu-west-1.amazonaws.com,p/"
  })
  void theBucketIsInThePathOrInTheHost(String url, String bucketUrl, String prefix) {
    S3Address address = S3Address.parse(url).orElseThrow();
    assertThat(address.bucketUrl(!address.isVirtualHosted())).isEqualTo(bucketUrl);
    assertThat(address.prefix(!address.isVirtualHosted())).isEqualTo(prefix);
  }

  private void reply(int status, String body) {
    replies.add(new Reply(status, body));
  }

  private void answer(HttpExchange exchange) throws IOException {
    exchange.getRequestBody().readAllBytes();
    requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
    headers = exchange.getRequestHeaders();
    Reply reply = replies.remove();
    exchange.getResponseHeaders().add("x-amz-version-id", versionId);
    exchange.sendResponseHeaders(Math.max(reply.status(), 200), 0);
    exchange.getResponseBody().write(reply.body().getBytes(UTF_8));
    exchange.getResponseBody().flush();
    if (reply.status() > 0) {
      exchange.close();
    }
  }

  private Bucket bucket(boolean versions) throws NoSuchAlgorithmException {
    return bucket(versions, Duration.ofMinutes(1));
  }

  private Bucket bucket(boolean versions, Duration timeout) throws NoSuchAlgorithmException {
    String url = "http://127.0.0.1:" + server.getAddress().getPort() + bucketPath;
    opened.add(
        new S3Bucket(
            new S3Options(
                url,
                "p/",
                "us-east-1",
                new AccessKeyCredentials("test", () -> "secret"),
                S3Encryption.BUCKET_DEFAULT,
                SSLContext.getDefault(),
                versions,
                timeout),
            new ManualTimeSource()));
    return opened.getLast();
  }
}
