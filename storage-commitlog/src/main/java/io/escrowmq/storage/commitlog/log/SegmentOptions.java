package io.escrowmq.storage.commitlog.log;

/**
 * The settings of a log's files.
 *
 * @param segmentBytes the size of a full-grown segment; only such segments are recycled
 * @param spareBytes the maximum size of all expired files that wait to be recycled
 * @param directIo whether the log is written past the page cache
 * @param tailCacheBytes the memory for the end of the log with direct I/O, a multiple of 4 KiB
 */
public record SegmentOptions(
    long segmentBytes, long spareBytes, boolean directIo, long tailCacheBytes) {}
