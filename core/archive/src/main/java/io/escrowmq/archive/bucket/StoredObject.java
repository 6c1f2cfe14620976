package io.escrowmq.archive.bucket;

/**
 * An object in a bucket.
 *
 * @param versionId empty if the bucket keeps no versions
 */
public record StoredObject(String name, String versionId, long sizeBytes) {}
