package io.escrowmq.broker.catalog;

import java.util.List;

/**
 * The row that commits a version of the catalog.
 *
 * @param id distinguishes this catalog from those of other clusters; 0 if there is no catalog
 * @param firstVersion the version that the migration wrote
 * @param version at least the time of the write in milliseconds, so that a restored owner does not
 *     use a version twice
 * @param writer identifies the start of the owner that wrote this version
 * @param checks the topic changes that wait for the shards' answers
 */
record CatalogHead(
    long id, long firstVersion, long version, long writer, int shards, List<TopicCheck> checks) {
  static final CatalogHead NONE = new CatalogHead(0, 0, 0, 0, 0, List.of());
}
