package io.escrowmq.archive.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.s3.S3Transport.S3Request;
import io.escrowmq.spi.storage.TimeSource;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.http.SdkHttpMethod;

/**
 * A bucket behind the S3 API (source: Amazon S3 API Reference). Objects are read and deleted by
 * version id, because a lock protects only a version and not its name.
 */
public final class S3Bucket implements Bucket {

  private static final Logger LOG = LoggerFactory.getLogger(S3Bucket.class);
  private static final Duration RETENTION_REFRESH_INTERVAL = Duration.ofMinutes(1);
  private static final int PARTIAL_CONTENT = 206;
  private static final byte[] NO_BODY = {};

  private final S3Options options;
  private final S3Transport transport;
  private final TimeSource time;
  private final S3Lister lister;
  private final S3Lister versionLister;
  private volatile CachedRetention retention =
      new CachedRetention(DefaultRetention.NONE, Long.MIN_VALUE);

  private record CachedRetention(DefaultRetention value, long validUntilMs) {}

  /** Creates the client without contacting the bucket. */
  public S3Bucket(S3Options options, TimeSource time) {
    this.options = options;
    this.transport = new S3Transport(options, time);
    this.time = time;
    this.lister = new S3Lister(options, transport, options.listsVersions());
    this.versionLister = new S3Lister(options, transport, true);
  }

  @Override
  public StoredObject putAfter(
      CompletableFuture<?> precondition, String name, byte[] content, ObjectLock lock) {
    Map<String, String> headers = new HashMap<>();
    headers.put("Content-Type", "application/octet-stream");
    // Always send Content-MD5: object lock requires the header, and some servers do not verify the
    // signed SHA-256 of the body.
    headers.put("Content-MD5", md5Of(content));
    options.encryption().addTo(headers);
    boolean locked = lock.mode() != ObjectLock.Mode.OFF;
    if (locked) {
      headers.put("x-amz-object-lock-mode", lock.mode().name());
      headers.put("x-amz-object-lock-retain-until-date", endOf(lock));
    }
    S3Request request =
        new S3Request(
            SdkHttpMethod.PUT, options.prefix() + name, Map.of(), headers, S3Document.MAX_BYTES);
    String version = versionOf(transport.send(request, content, precondition));
    StoredObject stored = new StoredObject(name, version, content.length);
    if (locked && version.isEmpty()) {
      delete(stored);
      throw ArchiveException.unavailable(
          "the bucket keeps no versions, so it did not lock " + name,
          "Use a bucket that has object lock enabled, or set escrowmq.archive.lock=off.",
          null);
    }
    return stored;
  }

  @Override
  public void lock(StoredObject object, ObjectLock lock) {
    byte[] body =
        ("<Retention xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
                + "<Mode>%s</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>")
            .formatted(lock.mode(), endOf(lock))
            .getBytes(UTF_8);
    Map<String, String> query = new TreeMap<>(queryOf(object));
    query.put("retention", "");
    Map<String, String> headers = Map.of("Content-MD5", md5Of(body));
    transport.send(
        new S3Request(
            SdkHttpMethod.PUT,
            options.prefix() + object.name(),
            query,
            headers,
            S3Document.MAX_BYTES),
        body);
  }

  @Override
  public DefaultRetention defaultRetention() {
    if (time.steadyMs() >= retention.validUntilMs()) {
      retention =
          new CachedRetention(
              readDefaultRetention(), time.steadyMs() + RETENTION_REFRESH_INTERVAL.toMillis());
    }
    return retention.value();
  }

  private DefaultRetention readDefaultRetention() {
    S3Request request =
        new S3Request(
            SdkHttpMethod.GET, "", Map.of("object-lock", ""), Map.of(), S3Document.MAX_BYTES);
    try {
      return S3Document.parse(transport.send(request, NO_BODY).body()).stream()
          .flatMap(it -> it.children("Rule").stream())
          .flatMap(it -> it.children("DefaultRetention").stream())
          .filter(it -> it.text("Mode").matches("GOVERNANCE|COMPLIANCE"))
          .map(it -> new DefaultRetention(ObjectLock.Mode.valueOf(it.text("Mode")), periodOf(it)))
          .findFirst()
          .orElse(DefaultRetention.NONE);
    } catch (ArchiveException e) {
      // A rejection means no object lock, or no permission to read the configuration. Other errors
      // matter only to an archive with locks, which could weaken the unknown default.
      if (options.listsVersions()) {
        e.throwUnlessRejection();
        if (retention.validUntilMs() == Long.MIN_VALUE) {
          LOG.warn(
              "the bucket's default retention is unknown, so escrowmq.archive.lock may replace it with a weaker lock: {}. Allow s3:GetBucketObjectLockConfiguration.",
              e.getMessage());
        }
      }
      return DefaultRetention.NONE;
    }
  }

  /**
   * Counts every possible leap day, so that the result is never shorter than the bucket's period.
   */
  private static Duration periodOf(S3Document retention) {
    long years = countOf(retention.text("Years"));
    return Duration.ofDays(countOf(retention.text("Days")) + years * 365 + Math.ceilDiv(years, 4));
  }

  private static long countOf(String text) {
    return text.matches("[0-9]{1,6}") ? Long.parseLong(text) : 0;
  }

  private static String md5Of(byte[] body) {
    return Base64.getEncoder().encodeToString(ObjectChecksums.md5(body));
  }

  private static String endOf(ObjectLock lock) {
    return Instant.ofEpochSecond(Math.ceilDiv(lock.untilMs(), 1000)).toString();
  }

  private static Map<String, String> queryOf(StoredObject object) {
    return object.versionId().isEmpty() ? Map.of() : Map.of("versionId", object.versionId());
  }

  private static String versionOf(HttpResponse<byte[]> response) {
    return versionOf(response.headers().firstValue("x-amz-version-id").orElse(""));
  }

  static String versionOf(String id) {
    return id.equals("null") ? "" : id;
  }

  @Override
  public byte[] get(StoredObject object, long position, int length) {
    Map<String, String> range =
        Map.of("Range", "bytes=" + position + "-" + (position + length - 1));
    HttpResponse<byte[]> response = send(SdkHttpMethod.GET, object, range, length);
    byte[] bytes = response.body();
    if (bytes.length > length || (position > 0 && response.statusCode() != PARTIAL_CONTENT)) {
      throw transport.invalidResponse("ignored the byte range of a request");
    }
    if (bytes.length < length) {
      throw ArchiveException.damaged(object.name(), "is truncated", null);
    }
    return bytes;
  }

  @Override
  public void delete(StoredObject object) {
    try {
      send(SdkHttpMethod.DELETE, object, Map.of(), 0);
    } catch (ArchiveException e) {
      // Some servers answer NoSuchKey or NoSuchVersion, which map to DAMAGED. The object is gone,
      // so the delete has succeeded.
      e.throwUnlessDamage();
    }
  }

  /**
   * Looks the versions up, because S3 reports success for the deletion of an unknown version id.
   * The lookup is repeated, because deleting a version without an id may only hide that version.
   */
  @Override
  public void purge(StoredObject object) {
    List<StoredObject> entries = entriesOf(object);
    if (entries.isEmpty() && !object.versionId().isEmpty()) {
      delete(object); // The version may be hidden from credentials that cannot list versions.
    }
    Set<StoredObject> deleted = new HashSet<>();
    while (deleted.addAll(entries)) {
      entries.forEach(this::delete);
      entries = entriesOf(object);
    }
  }

  private List<StoredObject> entriesOf(StoredObject object) {
    String name = object.name();
    try {
      return versionLister.entriesOf(name);
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
    }
    // Without a listing of versions, a read reveals the id of the current version.
    try {
      HttpResponse<byte[]> current =
          send(SdkHttpMethod.GET, new StoredObject(name, "", 1), Map.of("Range", "bytes=0-0"), 1);
      return List.of(new StoredObject(name, versionOf(current), 0));
    } catch (ArchiveException e) {
      if (e.isRejection()) {
        return List.of(object); // An object in cold storage or without its KMS key is deletable.
      }
      e.throwUnlessDamage();
      return List.of();
    }
  }

  private HttpResponse<byte[]> send(
      SdkHttpMethod method, StoredObject object, Map<String, String> headers, int expectedBytes) {
    Map<String, String> query = queryOf(object);
    int maxBytes = Math.max(expectedBytes, S3Document.MAX_BYTES);
    return transport.send(
        new S3Request(method, options.prefix() + object.name(), query, headers, maxBytes), NO_BODY);
  }

  @Override
  public List<StoredObject> list(String folder) {
    return lister.list(folder);
  }

  @Override
  public List<StoredObject> listVersions(String prefix) {
    try {
      return versionLister.list(prefix);
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
      return list(prefix);
    }
  }

  @Override
  public List<String> folders(String parent) {
    return lister.folders(parent);
  }

  @Override
  public void close() {
    transport.close();
  }
}
