package io.escrowmq.archive.s3;

/**
 * The server-side encryption that uploads request (source: Amazon S3 API Reference, PutObject).
 *
 * @param algorithm such as {@code aws:kms}; empty for the bucket's default
 * @param kmsKeyId empty for the service's default key
 */
public record S3Encryption(String algorithm, String kmsKeyId) {

  public static final S3Encryption BUCKET_DEFAULT = new S3Encryption("", "");
}
