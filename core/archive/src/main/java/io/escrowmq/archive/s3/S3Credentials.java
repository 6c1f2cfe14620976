package io.escrowmq.archive.s3;

import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/**
 * The source of the credentials that sign requests. No source uses the AWS SDK's default chain,
 * which would take credentials from the environment or from an instance metadata service.
 * Thread-safe.
 */
public sealed interface S3Credentials
    permits AccessKeyCredentials, ProfileFileCredentials, WebIdentityCredentials {

  /** Returns the credentials for one request, or throws {@code ArchiveException}. May block. */
  AwsCredentialsIdentity resolve();

  /** Throws {@code ArchiveException} if the source's file is unusable. Contacts no service. */
  default void validate() {
    var _ = resolve();
  }
}
