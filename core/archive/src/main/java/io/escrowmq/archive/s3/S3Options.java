package io.escrowmq.archive.s3;

import java.time.Duration;
import javax.net.ssl.SSLContext;

/**
 * The address and credentials of an S3 bucket.
 *
 * @param bucketUrl the bucket's root, without a final slash
 * @param prefix the start of all keys: empty, or ending with a slash
 * @param listsVersions whether listings include versions that were overwritten or deleted by name
 * @param timeout the time limit of one attempt of a request, including the transfer of the body
 */
public record S3Options(
    String bucketUrl,
    String prefix,
    String region,
    S3Credentials credentials,
    S3Encryption encryption,
    SSLContext tls,
    boolean listsVersions,
    Duration timeout) {}
