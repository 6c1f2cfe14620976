package io.escrowmq.archive;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.s3.AccessKeyCredentials;
import io.escrowmq.archive.s3.S3Bucket;
import io.escrowmq.archive.s3.S3Credentials;
import io.escrowmq.archive.s3.S3Encryption;
import io.escrowmq.archive.s3.S3Options;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * One S3 bucket in memory on loopback, with versions, delete markers and locks. Checks no
 * signatures.
 */
final class FakeS3Server implements AutoCloseable {

  /** Oldest first. */
  final List<Version> versions = new CopyOnWriteArrayList<>();

  final List<String> requests = new CopyOnWriteArrayList<>();
  volatile boolean versioned = true;
  volatile Predicate<String> denied = _ -> false;
  volatile Reply unknownVersion = error(404, "NoSuchVersion");
  volatile DefaultRetention defaultRetention = DefaultRetention.NONE;
  volatile Headers lastHeaders = new Headers();

  private final TimeSource time;
  private final HttpServer server;
  private final List<Bucket> clients = new ArrayList<>();

  /** A delete marker has no content. */
  record Version(String name, String id, Bytes content, ObjectLock lock) {
    boolean isMarker() {
      return content.equals(Bytes.EMPTY);
    }
  }

  record Reply(int status, Bytes body, String versionId) {}

  FakeS3Server(TimeSource time) {
    this.time = time;
    try {
      server =
          HttpServer.create(
              new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0, "/", this::answer);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.start();
  }

  Bucket client(ObjectLock.Mode lock) {
    return client(
        lock, new AccessKeyCredentials("test", () -> "secret"), S3Encryption.BUCKET_DEFAULT);
  }

  Bucket client(ObjectLock.Mode lock, S3Credentials credentials, S3Encryption encryption) {
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    try {
      clients.add(
          new S3Bucket(
              new S3Options(
                  url,
                  "",
                  "us-east-1",
                  credentials,
                  encryption,
                  SSLContext.getDefault(),
                  lock != ObjectLock.Mode.OFF,
                  Duration.ofMinutes(1)),
              time));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
    return clients.getLast();
  }

  Version add(String name, Bytes content, ObjectLock lock) {
    versions.removeIf(it -> !versioned && it.name().equals(name));
    versions.add(
        new Version(name, versioned ? UUID.randomUUID().toString() : "null", content, lock));
    return versions.getLast();
  }

  List<Version> below(String prefix) {
    return versions.stream().filter(it -> it.name().startsWith(prefix)).toList();
  }

  void deleteUnlocked() {
    versions.removeIf(it -> it.lock().untilMs() <= time.nowMs());
  }

  static Reply error(int status, String code) {
    return new Reply(status, Bytes.utf8("<Error><Code>" + code + "</Code></Error>"), "null");
  }

  private static Reply ok(String xml) {
    return new Reply(200, Bytes.utf8("<R>" + xml + "</R>"), "null");
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      URI uri = exchange.getRequestURI();
      String method = exchange.getRequestMethod();
      Bytes body = Bytes.wrap(exchange.getRequestBody().readAllBytes());
      requests.add(method + " " + uri);
      lastHeaders = exchange.getRequestHeaders();
      Map<String, String> query =
          Stream.of(Objects.toString(uri.getQuery(), "").split("&", -1))
              .map(it -> (it + "=").split("=", -1))
              .collect(Collectors.toMap(it -> it[0], it -> it[1]));
      Reply reply =
          denied.test(method + " " + uri)
              ? error(403, "AccessDenied")
              : reply(method, uri.getPath().substring(1), query, body);
      exchange.getResponseHeaders().add("x-amz-version-id", reply.versionId());
      exchange.sendResponseHeaders(reply.status(), reply.body().toArray().length);
      exchange.getResponseBody().write(reply.body().toArray());
    }
  }

  private Reply reply(String method, String name, Map<String, String> query, Bytes body) {
    if (name.isEmpty()) {
      return query.containsKey("object-lock") ? lockConfiguration() : list(query);
    }
    String id = query.get("versionId");
    Optional<Version> found = find(name, id);
    if (query.containsKey("retention")) {
      return found.map(it -> lock(it, body.asUtf8())).orElse(unknownVersion);
    }
    return switch (method) {
      case "PUT" -> new Reply(200, Bytes.EMPTY, add(name, body, requestedLock()).id());
      case "DELETE" ->
          versioned && id == null
              ? new Reply(200, Bytes.EMPTY, add(name, Bytes.EMPTY, ObjectLock.NONE).id())
              : found.map(this::delete).orElse(ok(""));
      default ->
          found
              .filter(it -> !it.isMarker())
              .map(this::range)
              .orElse(id == null ? error(404, "NoSuchKey") : unknownVersion);
    };
  }

  private Optional<Version> find(String name, @Nullable String id) {
    return below(name).reversed().stream()
        .filter(it -> it.name().equals(name) && (id == null || it.id().equals(id)))
        .findFirst();
  }

  private Reply range(Version version) {
    String[] range = lastHeaders.getFirst("Range").split("[=-]", -1);
    return new Reply(
        206,
        Bytes.wrap(
            Arrays.copyOfRange(
                version.content().toArray(),
                Integer.parseInt(range[1]),
                Integer.parseInt(range[2]) + 1)),
        version.id());
  }

  private Reply delete(Version version) {
    if (version.lock().untilMs() > time.nowMs()) {
      return error(403, "AccessDenied");
    }
    versions.remove(version);
    return ok("");
  }

  private Reply lock(Version version, String xml) {
    String[] texts = xml.split("(<[^>]*>)+", -1);
    versions.set(
        versions.indexOf(version),
        new Version(version.name(), version.id(), version.content(), lockOf(texts[1], texts[2])));
    return ok("");
  }

  private ObjectLock requestedLock() {
    String mode = lastHeaders.getFirst("x-amz-object-lock-mode");
    return mode == null
        ? new ObjectLock(
            defaultRetention.mode(), time.nowMs() + defaultRetention.period().toMillis())
        : lockOf(mode, lastHeaders.getFirst("x-amz-object-lock-retain-until-date"));
  }

  private static ObjectLock lockOf(String mode, String until) {
    return new ObjectLock(ObjectLock.Mode.valueOf(mode), Instant.parse(until).toEpochMilli());
  }

  private Reply lockConfiguration() {
    return defaultRetention.equals(DefaultRetention.NONE)
        ? error(404, "ObjectLockConfigurationNotFoundError")
        : ok(
            "<Rule><DefaultRetention><Mode>%s</Mode><Days>%s</Days></DefaultRetention></Rule>"
                .formatted(defaultRetention.mode(), defaultRetention.period().toDays()));
  }

  private Reply list(Map<String, String> query) {
    return ok(
        below(query.get("prefix")).reversed().stream()
            .map(it -> entryOf(it, query))
            .distinct()
            .collect(Collectors.joining("", "<IsTruncated>false</IsTruncated>", "")));
  }

  private String entryOf(Version version, Map<String, String> query) {
    boolean latest = find(version.name(), null).orElseThrow().equals(version);
    boolean all = query.containsKey("versions");
    if (!all && (!latest || version.isMarker())) {
      return "";
    }
    if (query.containsKey("delimiter")) {
      int end = version.name().indexOf('/', query.get("prefix").length()) + 1;
      return "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>"
          .formatted(version.name().substring(0, end));
    }
    String fields =
        "<Key>%s</Key><Size>%s</Size>"
            .formatted(version.name(), version.content().toArray().length);
    return all
        ? "<%1$s>%2$s<VersionId>%3$s</VersionId><IsLatest>%4$s</IsLatest></%1$s>"
            .formatted(
                version.isMarker() ? "DeleteMarker" : "Version", fields, version.id(), latest)
        : "<Contents>" + fields + "</Contents>";
  }

  @Override
  public void close() {
    clients.forEach(Bucket::close);
    server.stop(0);
  }
}
