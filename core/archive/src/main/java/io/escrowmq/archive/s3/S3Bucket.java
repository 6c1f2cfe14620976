package io.escrowmq.archive.s3;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.s3.S3Transport.S3Request;
import io.escrowmq.spi.storage.TimeSource;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.services.s3.model.GetObjectLockConfigurationResponse;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/**
 * A bucket behind the S3 API (source: Amazon S3 API Reference). Objects are read and deleted by
 * version id, because a lock protects only a version and not its name.
 */
public final class S3Bucket implements Bucket {

  private static final Logger LOG = LoggerFactory.getLogger(S3Bucket.class);
  private static final Duration RETENTION_REFRESH_INTERVAL = Duration.ofMinutes(1);
  private static final int PARTIAL_CONTENT = 206;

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
    PutObjectRequest.Builder request =
        PutObjectRequest.builder()
            .bucket(S3Transport.BUCKET)
            .key(options.prefix() + name)
            // Always send Content-MD5: object lock requires the header, and some servers do not
            // verify the signed SHA-256 of the body.
            .contentMD5(Base64.getEncoder().encodeToString(ObjectChecksums.md5(content)))
            .serverSideEncryption(unlessEmpty(options.encryption().algorithm()))
            .ssekmsKeyId(unlessEmpty(options.encryption().kmsKeyId()));
    boolean locked = lock.mode() != ObjectLock.Mode.OFF;
    if (locked) {
      request.objectLockMode(lock.mode().name()).objectLockRetainUntilDate(endOf(lock));
    }
    RequestBody body =
        RequestBody.fromContentProvider(
            ContentStreamProvider.fromByteArrayUnsafe(content),
            content.length,
            "application/octet-stream");
    String version =
        versionOf(
            transport
                .send(
                    new S3Request(SdkHttpMethod.PUT, options.prefix() + name, false),
                    precondition,
                    s3 -> s3.putObject(request.build(), body))
                .versionId());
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
    S3Request request = requestFor(SdkHttpMethod.PUT, object);
    transport.send(
        request,
        s3 ->
            s3.putObjectRetention(it ->
                it.bucket(S3Transport.BUCKET)
                    .key(request.key())
                    .versionId(unlessEmpty(object.versionId()))
                    .retention(to -> to.mode(lock.mode().name()).retainUntilDate(endOf(lock)))));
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
    try {
      return Optional.of(
              transport.send(
                  S3Request.READ_BUCKET,
                  s3 -> s3.getObjectLockConfiguration(it -> it.bucket(S3Transport.BUCKET))))
          .map(GetObjectLockConfigurationResponse::objectLockConfiguration)
          .map(ObjectLockConfiguration::rule)
          .map(ObjectLockRule::defaultRetention)
          .filter(it -> String.valueOf(it.modeAsString()).matches("GOVERNANCE|COMPLIANCE"))
          .map(it ->
              new DefaultRetention(
                  ObjectLock.Mode.valueOf(it.modeAsString()),
                  periodOf(requireNonNullElse(it.years(), 0), requireNonNullElse(it.days(), 0))))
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
  private static Duration periodOf(long years, long days) {
    return Duration.ofDays(days + years * 365 + Math.ceilDiv(years, 4));
  }

  private static Instant endOf(ObjectLock lock) {
    return Instant.ofEpochSecond(Math.ceilDiv(lock.untilMs(), 1000));
  }

  private S3Request requestFor(SdkHttpMethod method, StoredObject object) {
    return new S3Request(method, options.prefix() + object.name(), !object.versionId().isEmpty());
  }

  static String versionOf(@Nullable String id) {
    return id == null || id.equals("null") ? "" : id;
  }

  /** The SDK omits a parameter that is null. */
  static @Nullable String unlessEmpty(@Nullable String text) {
    return text == null || text.isEmpty() ? null : text;
  }

  @Override
  public byte[] get(StoredObject object, long position, int length) {
    ResponseBytes<GetObjectResponse> response = read(object, position, length);
    byte[] bytes = response.asByteArrayUnsafe();
    int status = response.response().sdkHttpResponse().statusCode();
    if (bytes.length > length || (position > 0 && status != PARTIAL_CONTENT)) {
      throw transport.invalidResponse("ignored the byte range of a request", null);
    }
    if (bytes.length < length) {
      throw ArchiveException.damaged(object.name(), "is truncated", null);
    }
    return bytes;
  }

  @Override
  public void delete(StoredObject object) {
    try {
      S3Request request = requestFor(SdkHttpMethod.DELETE, object);
      transport.send(
          request,
          s3 ->
              s3.deleteObject(it ->
                  it.bucket(S3Transport.BUCKET)
                      .key(request.key())
                      .versionId(unlessEmpty(object.versionId()))));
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
      GetObjectResponse current = read(new StoredObject(name, "", 1), 0, 1).response();
      return List.of(new StoredObject(name, versionOf(current.versionId()), 0));
    } catch (ArchiveException e) {
      if (e.isRejection()) {
        return List.of(object); // An object in cold storage or without its KMS key is deletable.
      }
      e.throwUnlessDamage();
      return List.of();
    }
  }

  /** Reads one byte more than requested if the server ignores the range. */
  private ResponseBytes<GetObjectResponse> read(StoredObject object, long position, int length) {
    S3Request request = requestFor(SdkHttpMethod.GET, object);
    return transport.send(
        request,
        s3 ->
            s3.getObject(
                it ->
                    it.bucket(S3Transport.BUCKET)
                        .key(request.key())
                        .versionId(unlessEmpty(object.versionId()))
                        .range("bytes=" + position + "-" + (position + length - 1)),
                (response, body) ->
                    ResponseBytes.fromByteArrayUnsafe(response, bodyOf(response, body, length))));
  }

  /** {@code HttpURLConnection} reports a lost connection as the end of the body. */
  private static byte[] bodyOf(GetObjectResponse response, InputStream body, int length)
      throws IOException {
    byte[] bytes = body.readNBytes(length + 1);
    if (bytes.length < Math.min(length, requireNonNullElse(response.contentLength(), 0L))) {
      throw new EOFException("the connection ended within the response");
    }
    return bytes;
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
