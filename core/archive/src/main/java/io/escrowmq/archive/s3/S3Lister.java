package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.s3.S3Transport.S3Request;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import software.amazon.awssdk.http.SdkHttpMethod;

/** Lists a bucket page by page, with ListObjectVersions or ListObjectsV2. Thread-safe; blocks. */
final class S3Lister {

  private final S3Options options;
  private final S3Transport transport;
  private final boolean versions;

  private record ListedObject(StoredObject object, Instant modifiedAt) {}

  S3Lister(S3Options options, S3Transport transport, boolean versions) {
    this.options = options;
    this.transport = transport;
    this.versions = versions;
  }

  /** Returns the versions of a name, followed by its delete markers. */
  List<StoredObject> entriesOf(String name) {
    List<StoredObject> entries = new ArrayList<>();
    List<StoredObject> markers = new ArrayList<>();
    forEachPage(
        Map.of("prefix", options.prefix() + name),
        page -> {
          objectsIn(page).forEach(it -> entries.add(objectOf(it, name)));
          page.children("DeleteMarker")
              .forEach(it ->
                  markers.add(
                      new StoredObject(nameOf(it.text("Key"), name), it.text("VersionId"), 0)));
        });
    return Stream.concat(entries.stream(), markers.stream())
        .filter(it -> it.name().equals(name))
        .toList();
  }

  /**
   * Accepts both kinds of entries, because a server without versions may ignore the request for
   * them.
   */
  private static Stream<S3Document> objectsIn(S3Document page) {
    return Stream.of("Version", "Contents").flatMap(it -> page.children(it).stream());
  }

  List<StoredObject> list(String folder) {
    List<ListedObject> objects = new ArrayList<>();
    forEachPage(
        Map.of("prefix", options.prefix() + folder),
        page ->
            objectsIn(page)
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

  List<String> folders(String parent) {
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
        throw transport.invalidResponse("sent a listing that cannot be continued");
      }
      cursor = next;
    }
  }

  private S3Document listPage(Map<String, String> selection, Map<String, String> cursor) {
    Map<String, String> query = new TreeMap<>(cursor);
    query.putAll(versions ? Map.of("versions", "") : Map.of("list-type", "2"));
    // Omit an empty version marker, which results from a page that ends with a folder.
    query.remove("version-id-marker", "");
    query.putAll(selection);
    S3Request request = new S3Request(SdkHttpMethod.GET, "", query, Map.of(), S3Document.MAX_BYTES);
    return S3Document.parse(transport.send(request, new byte[0]).body())
        .orElseThrow(() -> transport.invalidResponse("sent a listing that is not XML"));
  }

  private Map<String, String> cursorAfter(S3Document page) {
    return versions
        ? Map.of(
            "key-marker",
            page.text("NextKeyMarker"),
            "version-id-marker",
            page.text("NextVersionIdMarker"))
        : Map.of("continuation-token", page.text("NextContinuationToken"));
  }

  private StoredObject objectOf(S3Document entry, String folder) {
    if (!entry.text("Size").matches("[0-9]{1,18}")) {
      throw transport.invalidResponse("sent a listing with an invalid entry");
    }
    return new StoredObject(
        nameOf(entry.text("Key"), folder),
        // The version "null" is older than the versioning, and needs its id only when hidden.
        entry.text("IsLatest").equals("false")
            ? entry.text("VersionId")
            : S3Bucket.versionOf(entry.text("VersionId")),
        Long.parseLong(entry.text("Size")));
  }

  private String nameOf(String key, String folder) {
    if (!key.startsWith(options.prefix() + folder)) {
      throw transport.invalidResponse("sent a listing with an entry of another folder");
    }
    return key.substring(options.prefix().length());
  }
}
