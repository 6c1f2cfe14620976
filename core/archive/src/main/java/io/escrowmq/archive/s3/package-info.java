/**
 * A bucket behind the S3 API, on the AWS SDK. Start with {@link io.escrowmq.archive.s3.S3Bucket}.
 */
@NullMarked
package io.escrowmq.archive.s3;

import org.jspecify.annotations.NullMarked;
