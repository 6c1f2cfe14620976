package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;

/**
 * Temporary credentials that a security token service (STS) issues for a web identity token, such
 * as that of a Kubernetes service account. The SDK renews them before they expire, and the token
 * file is read for each renewal. All clients of a bucket share one instance, which needs no
 * closing.
 */
public final class WebIdentityCredentials implements S3Credentials {

  private static final String SESSION_NAME = "escrowmq";
  private static final int READ_TIMEOUT_MS = 10_000;

  private final Path tokenFile;
  private final String roleArn;
  private final URI endpoint;
  private final String region;
  private final SSLContext tls;
  private @Nullable AwsCredentialsProvider provider;

  /**
   * Creates the source without contacting the service.
   *
   * @param roleArn empty if the service takes the permissions from the token's claims
   */
  public WebIdentityCredentials(
      Path tokenFile, String roleArn, URI endpoint, String region, SSLContext tls) {
    this.tokenFile = tokenFile;
    this.roleArn = roleArn;
    this.endpoint = endpoint;
    this.region = region;
    this.tls = tls;
  }

  @Override
  public AwsCredentialsIdentity resolve() {
    try {
      return provider().resolveCredentials();
    } catch (ArchiveException e) {
      throw e;
    } catch (
        RuntimeException
            e) { // The SDK has no specific exception for a response without credentials.
      throw ArchiveException.unavailable(
          "the token service " + endpoint + " issued no credentials: " + e,
          "Check escrowmq.archive.sts-endpoint and escrowmq.archive.role-arn, and that the role trusts the token's issuer, audience and subject.",
          e);
    }
  }

  @Override
  public void validate() {
    String _ = readToken();
  }

  private synchronized AwsCredentialsProvider provider() {
    if (provider == null) {
      provider =
          StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
              .stsClient(newClient())
              .refreshRequest(this::newRequest)
              .build();
    }
    return provider;
  }

  /**
   * Sets the options that the SDK would otherwise look up. The lookups of region, credentials and
   * defaults mode can contact an instance metadata service.
   */
  private StsClient newClient() {
    return StsClient.builder()
        .endpointOverride(endpoint)
        .region(Region.of(region))
        .credentialsProvider(AnonymousCredentialsProvider.create())
        .defaultsMode(DefaultsMode.STANDARD)
        .fipsEnabled(false)
        .dualstackEnabled(false)
        .overrideConfiguration(it -> it.defaultProfileFile(ProfileFile.aggregator().build()))
        .httpClient(UrlConnections.client(tls, READ_TIMEOUT_MS))
        .build();
  }

  private AssumeRoleWithWebIdentityRequest newRequest() {
    return AssumeRoleWithWebIdentityRequest.builder()
        .roleArn(roleArn.isEmpty() ? null : roleArn)
        .roleSessionName(SESSION_NAME)
        .webIdentityToken(readToken())
        .build();
  }

  private String readToken() {
    try {
      String token = Files.readString(tokenFile).strip();
      if (token.isEmpty()) {
        throw unusableToken("the file is empty", null);
      }
      return token;
    } catch (IOException e) {
      throw unusableToken(e.toString(), e);
    }
  }

  private ArchiveException unusableToken(String why, @Nullable Exception cause) {
    return ArchiveException.unavailable(
        "the web identity token in " + tokenFile + " cannot be read: " + why,
        "Mount the token, or correct escrowmq.archive.web-identity-token-file.",
        cause);
  }
}
