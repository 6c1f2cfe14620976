package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.s3.S3Transport.S3Request;
import io.escrowmq.spi.storage.TimeSource;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import software.amazon.awssdk.http.SdkHttpMethod;

/**
 * A bucket behind the S3 API (source: Amazon S3 API Reference). Objects are read and deleted by
 * version id, because a lock protects only a version and not its name.
 */
public final class S3Bucket implements Bucket {

  private static final int MAX_DOCUMENT_BYTES = 4 << 20;
  private static final int PARTIAL_CONTENT = 206;
  private static final byte[] NO_BODY = {};

  private final S3Options options;
  private final S3Transport transport;

  private record ListedObject(StoredObject object, Instant modifiedAt) {}

  /** Creates the client without contacting the bucket. */
  public S3Bucket(S3Options options, TimeSource time) {
    this.options = options;
    this.transport = new S3Transport(options, time);
  }

  @Override
  public StoredObject put(String name, byte[] content, ObjectLock lock) {
    Map<String, String> headers = new HashMap<>();
    headers.put("Content-Type", "application/octet-stream");
    // Always send Content-MD5: object lock requires the header, and some servers do not verify the
    // signed SHA-256 of the body.
    headers.put("Content-MD5", Base64.getEncoder().encodeToString(ObjectChecksums.md5(content)));
    boolean locked = lock.mode() != ObjectLock.Mode.OFF;
    if (locked) {
      headers.put("x-amz-object-lock-mode", lock.mode().name());
      headers.put(
          "x-amz-object-lock-retain-until-date",
          Instant.ofEpochSecond(Math.ceilDiv(lock.untilMs(), 1000)).toString());
    }
    S3Request request =
        new S3Request(
            SdkHttpMethod.PUT, options.prefix() + name, Map.of(), headers, MAX_DOCUMENT_BYTES);
    String version =
        versionOf(
            transport.send(request, content).headers().firstValue("x-amz-version-id").orElse(""));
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

  private static String versionOf(String id) {
    return id.equals("null") ? "" : id;
  }

  @Override
  public byte[] get(StoredObject object, long position, int length) {
    Map<String, String> range =
        Map.of("Range", "bytes=" + position + "-" + (position + length - 1));
    HttpResponse<byte[]> response = send(SdkHttpMethod.GET, object, range, length);
    byte[] bytes = response.body();
    if (bytes.length > length || (position > 0 && response.statusCode() != PARTIAL_CONTENT)) {
      throw invalidResponse("ignored the byte range of a request");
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
      if (e.reason() != ArchiveException.Reason.DAMAGED) {
        throw e;
      }
    }
  }

  private HttpResponse<byte[]> send(
      SdkHttpMethod method, StoredObject object, Map<String, String> headers, int expectedBytes) {
    Map<String, String> query =
        object.versionId().isEmpty() ? Map.of() : Map.of("versionId", object.versionId());
    int maxBytes = Math.max(expectedBytes, MAX_DOCUMENT_BYTES);
    return transport.send(
        new S3Request(method, options.prefix() + object.name(), query, headers, maxBytes), NO_BODY);
  }

  @Override
  public List<StoredObject> list(String folder) {
    List<ListedObject> objects = new ArrayList<>();
    forEachPage(
        Map.of("prefix", options.prefix() + folder),
        page ->
            page.children(options.listsVersions() ? "Version" : "Contents").stream()
                .filter(entry -> !entry.text("Key").endsWith("/"))
                .forEach(entry ->
                    objects.add(new ListedObject(objectOf(entry, folder), modifiedAt(entry)))));
    // Sort here, because not every server lists the newest version of an object first.
    return objects.stream()
        .sorted(
            Comparator.comparing((ListedObject it) -> it.object().name())
                .thenComparing(ListedObject::modifiedAt, Comparator.reverseOrder()))
        .map(ListedObject::object)
        .toList();
  }

  /**
   * Returns an entry's modification time. All entries without a valid time get the epoch, so that
   * sorting keeps them in the server's order.
   */
  private static Instant modifiedAt(S3Document entry) {
    try {
      return Instant.parse(entry.text("LastModified"));
    } catch (DateTimeParseException _) {
      return Instant.EPOCH;
    }
  }

  @Override
  public List<String> folders(String parent) {
    List<String> folders = new ArrayList<>();
    forEachPage(
        Map.of("prefix", options.prefix() + parent, "delimiter", "/"),
        page ->
            page.children("CommonPrefixes")
                .forEach(entry -> folders.add(nameOf(entry.text("Prefix"), parent))));
    return folders;
  }

  private void forEachPage(Map<String, String> selection, Consumer<S3Document> action) {
    Map<String, String> cursor = Map.of();
    while (true) {
      S3Document page = listPage(selection, cursor);
      action.accept(page);
      // A short or empty page is not the end of a listing.
      if (page.text("IsTruncated").equals("false")) {
        return;
      }
      Map<String, String> next = cursorAfter(page);
      if (next.equals(cursor) || next.values().stream().allMatch(String::isEmpty)) {
        throw invalidResponse("sent a listing that cannot be continued");
      }
      cursor = next;
    }
  }

  private S3Document listPage(Map<String, String> selection, Map<String, String> cursor) {
    Map<String, String> query = new TreeMap<>(cursor);
    query.putAll(options.listsVersions() ? Map.of("versions", "") : Map.of("list-type", "2"));
    // Omit an empty version marker, which results from a page that ends with a folder.
    query.remove("version-id-marker", "");
    query.putAll(selection);
    S3Request request = new S3Request(SdkHttpMethod.GET, "", query, Map.of(), MAX_DOCUMENT_BYTES);
    return S3Document.parse(transport.send(request, NO_BODY).body())
        .orElseThrow(() -> invalidResponse("sent a listing that is not XML"));
  }

  private Map<String, String> cursorAfter(S3Document page) {
    return options.listsVersions()
        ? Map.of(
            "key-marker",
            page.text("NextKeyMarker"),
            "version-id-marker",
            page.text("NextVersionIdMarker"))
        : Map.of("continuation-token", page.text("NextContinuationToken"));
  }

  private StoredObject objectOf(S3Document entry, String folder) {
    if (!entry.text("Size").matches("[0-9]{1,18}")) {
      throw invalidResponse("sent a listing with an invalid entry");
    }
    return new StoredObject(
        nameOf(entry.text("Key"), folder),
        versionOf(entry.text("VersionId")),
        Long.parseLong(entry.text("Size")));
  }

  private String nameOf(String key, String folder) {
    if (!key.startsWith(options.prefix() + folder)) {
      throw invalidResponse("sent a listing with an entry of another folder");
    }
    return key.substring(options.prefix().length());
  }

  private ArchiveException invalidResponse(String defect) {
    return ArchiveException.unavailable(
        options.bucketUrl() + " " + defect,
        "Check that escrowmq.archive.url names the S3 port, and check escrowmq.archive.path-style.",
        null);
  }

  @Override
  public void close() {
    transport.close();
  }
}
