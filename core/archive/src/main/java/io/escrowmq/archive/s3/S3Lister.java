package io.escrowmq.archive.s3;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.s3.S3Transport.S3Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/**
 * Lists a bucket page by page, with ListObjectVersions or ListObjectsV2. The SDK's paginators would
 * take a page without a valid continuation for the last page. Thread-safe; blocks.
 */
final class S3Lister {

  private final S3Options options;
  private final S3Transport transport;
  private final boolean versions;

  private record ListedObject(StoredObject object, Instant modifiedAt) {}

  private record Listing(
      String start, List<ListedObject> objects, List<StoredObject> markers, List<String> folders) {}

  S3Lister(S3Options options, S3Transport transport, boolean versions) {
    this.options = options;
    this.transport = transport;
    this.versions = versions;
  }

  /** Returns the versions of a name, followed by its delete markers. */
  List<StoredObject> entriesOf(String name) {
    Listing listing = read(name, null);
    return Stream.concat(
            listing.objects().stream().map(ListedObject::object), listing.markers().stream())
        .filter(it -> it.name().equals(name))
        .toList();
  }

  List<StoredObject> list(String folder) {
    // Sort here, because not every server lists the newest version of an object first.
    return read(folder, null).objects().stream()
        .filter(it -> !(options.prefix() + it.object().name()).endsWith("/"))
        .sorted(
            Comparator.comparing((ListedObject it) -> it.object().name())
                .thenComparing(ListedObject::modifiedAt, Comparator.reverseOrder()))
        .map(ListedObject::object)
        .toList();
  }

  List<String> folders(String parent) {
    return read(parent, "/").folders();
  }

  private Listing read(String start, @Nullable String delimiter) {
    Listing listing = new Listing(start, new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    if (versions) {
      addVersions(listing, delimiter);
    }
    // A server without versions may answer with a plain listing, in which the SDK finds no entries.
    if (listing.objects().isEmpty() && listing.markers().isEmpty() && listing.folders().isEmpty()) {
      addObjects(listing, delimiter);
    }
    return listing;
  }

  private void addVersions(Listing listing, @Nullable String delimiter) {
    var next =
        ListObjectVersionsRequest.builder()
            .bucket(S3Transport.BUCKET)
            .prefix(options.prefix() + listing.start())
            .delimiter(delimiter);
    boolean more = true;
    while (more) {
      ListObjectVersionsRequest request = next.build();
      ListObjectVersionsResponse page =
          transport.send(S3Request.READ_BUCKET, s3 -> s3.listObjectVersions(request));
      for (var it : page.versions()) {
        // The version "null" is older than the versioning, and needs its id only when hidden.
        String id =
            requireNonNullElse(it.isLatest(), true)
                ? S3Bucket.versionOf(it.versionId())
                : requireNonNullElse(it.versionId(), "");
        add(listing, it.key(), id, it.size(), it.lastModified());
      }
      for (var it : page.deleteMarkers()) {
        listing
            .markers()
            .add(
                new StoredObject(
                    nameOf(it.key(), listing), requireNonNullElse(it.versionId(), ""), 0));
      }
      addFolders(listing, page.commonPrefixes());
      // A page that ends with a folder has an empty version marker.
      next.keyMarker(S3Bucket.unlessEmpty(page.nextKeyMarker()))
          .versionIdMarker(S3Bucket.unlessEmpty(page.nextVersionIdMarker()));
      more = hasMore(page.isTruncated(), page.nextKeyMarker(), next.build().equals(request));
    }
  }

  private void addObjects(Listing listing, @Nullable String delimiter) {
    var next =
        ListObjectsV2Request.builder()
            .bucket(S3Transport.BUCKET)
            .prefix(options.prefix() + listing.start())
            .delimiter(delimiter);
    boolean more = true;
    while (more) {
      ListObjectsV2Request request = next.build();
      ListObjectsV2Response page =
          transport.send(S3Request.READ_BUCKET, s3 -> s3.listObjectsV2(request));
      page.contents().forEach(it -> add(listing, it.key(), "", it.size(), it.lastModified()));
      addFolders(listing, page.commonPrefixes());
      next.continuationToken(page.nextContinuationToken());
      more =
          hasMore(page.isTruncated(), page.nextContinuationToken(), next.build().equals(request));
    }
  }

  /** A short or empty page is not the end of a listing. */
  private boolean hasMore(@Nullable Boolean truncated, @Nullable String cursor, boolean repeats) {
    if (truncated != null && !truncated) {
      return false;
    }
    if (repeats || cursor == null || cursor.isEmpty()) {
      throw transport.invalidResponse("sent a listing that cannot be continued", null);
    }
    return true;
  }

  /** Entries without a time get the epoch, so that sorting keeps them in the server's order. */
  private void add(
      Listing listing,
      @Nullable String key,
      String version,
      @Nullable Long size,
      @Nullable Instant modifiedAt) {
    if (size == null || size < 0) {
      throw transport.invalidResponse("sent a listing with an invalid entry", null);
    }
    listing
        .objects()
        .add(
            new ListedObject(
                new StoredObject(nameOf(key, listing), version, size),
                requireNonNullElse(modifiedAt, Instant.EPOCH)));
  }

  private void addFolders(Listing listing, List<CommonPrefix> prefixes) {
    prefixes.forEach(it -> listing.folders().add(nameOf(it.prefix(), listing)));
  }

  private String nameOf(@Nullable String key, Listing listing) {
    if (key == null || !key.startsWith(options.prefix() + listing.start())) {
      throw transport.invalidResponse("sent a listing with an entry of another folder", null);
    }
    return key.substring(options.prefix().length());
  }
}
