package io.escrowmq.storage.commitlog.log;

/**
 * The settings of a log's files.
 *
 * @param segmentBytes the size of a full-grown segment; only such segments are recycled
 * @param spareBytes the maximum size of all expired files that wait to be recycled
 * @param directIo the writes that bypass the page cache
 * @param tailCacheBytes with direct I/O, the size of the cache of the newest log bytes; a multiple
 *     of 4 KiB
 */
public record SegmentOptions(
    long segmentBytes, long spareBytes, DirectIoMode directIo, long tailCacheBytes) {}
