package io.escrowmq.archive.s3;

import java.util.function.Supplier;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/**
 * An access key with a fixed id.
 *
 * @param secret called for each request, so that a changed secret needs no restart
 */
public record AccessKeyCredentials(String id, Supplier<String> secret) implements S3Credentials {

  @Override
  public AwsCredentialsIdentity resolve() {
    return AwsCredentialsIdentity.create(id, secret.get());
  }
}
