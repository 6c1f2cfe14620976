package io.escrowmq.server.settings;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.s3.AccessKeyCredentials;
import io.escrowmq.archive.s3.ProfileFileCredentials;
import io.escrowmq.archive.s3.S3Address;
import io.escrowmq.archive.s3.S3Bucket;
import io.escrowmq.archive.s3.S3Credentials;
import io.escrowmq.archive.s3.S3Encryption;
import io.escrowmq.archive.s3.S3Options;
import io.escrowmq.archive.s3.WebIdentityCredentials;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.spi.storage.TimeSource;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.springframework.util.unit.DataSize;

/** Checks that the archive's settings fit together, and converts them. Contacts no bucket. */
public final class ArchiveOptionsFactory {

  private static final String PREFIX = ArchiveSettings.PREFIX + ".";
  private static final Duration DEFAULT_MAX_AGE = Duration.ofDays(90);
  private static final String CREDENTIALS_REMEDY =
      "Set exactly one of these: %1$saccess-key with %1$ssecret-file, %1$scredentials-file, or %1$sweb-identity-token-file."
          .formatted(PREFIX);

  private ArchiveOptionsFactory() {}

  /**
   * Returns empty if the archive is off.
   *
   * @throws NodeStartException if the settings cannot be honoured
   */
  public static Optional<ArchiveOptions> from(EscrowSettings settings) {
    ArchiveSettings archive = settings.archive();
    if (archive.url().isEmpty()) {
      require(
          !archive.hasCommonSettings() && !archive.hasS3Settings(),
          "url",
          "other settings of the archive are set, but no address",
          "Set the bucket's address, or remove the other settings.");
      return Optional.empty();
    }
    Duration local = settings.storage().retention().maxAge();
    Duration maxAge =
        Objects.requireNonNullElse(
            archive.maxAge(), Collections.max(List.of(local, DEFAULT_MAX_AGE)));
    require(
        maxAge.compareTo(local) >= 0,
        "max-age",
        "the archive would keep messages for less time than the local store",
        "Raise this setting, or lower escrowmq.storage.retention.max-age.");
    DataSize maxRate = archive.maxRate();
    return Optional.of(
        new ArchiveOptions(
            archive.url(),
            S3Address.parse(archive.url())
                .map(address -> s3(archive, address))
                .orElseGet(() -> directory(archive)),
            ArchiveSettings.selectorOf(archive.topics()),
            maxAge,
            archive.maxWait(),
            archive.lock(),
            archive.objectSize().toBytes(),
            archive.cacheSize().toBytes(),
            maxRate == null ? 0 : maxRate.toBytes(),
            maxAge.equals(archive.confirmMaxAge())));
  }

  private static Supplier<Bucket> directory(ArchiveSettings archive) {
    require(
        !archive.hasS3Settings(),
        "url",
        "a directory has no credentials, sse, tls-authority, path-style, region, timeout or lock",
        "Remove these settings, or use an S3 bucket.");
    Path root = Path.of(archive.url().substring(ArchiveSettings.FILE_SCHEME.length()));
    return () -> new DirectoryBucket(root);
  }

  private static Supplier<Bucket> s3(ArchiveSettings archive, S3Address address) {
    boolean pathStyle = Objects.requireNonNullElse(archive.pathStyle(), !address.isVirtualHosted());
    require(
        !pathStyle || !address.segments().isEmpty(),
        "url",
        "the address names no bucket",
        "Append /BUCKET, or set "
            + PREFIX
            + "path-style=false if the host name contains the bucket.");
    require(
        archive.tlsAuthority() == null
            || address.origin().startsWith("https:")
            || Objects.toString(archive.stsEndpoint(), "").startsWith("https:"),
        "tls-authority",
        "the bucket's address does not use TLS",
        "Use an https:// address, or remove this setting.");
    SSLContext tls = TrustedAuthorities.read(PREFIX, archive.tlsAuthority());
    S3Encryption encryption = encryption(archive);
    S3Options options =
        new S3Options(
            address.bucketUrl(pathStyle),
            address.prefix(pathStyle),
            archive.region(),
            credentials(archive, address, tls),
            encryption,
            tls,
            archive.lock() != ObjectLock.Mode.OFF,
            archive.timeout());
    return () -> new S3Bucket(options, TimeSource.system());
  }

  private static S3Encryption encryption(ArchiveSettings archive) {
    String key = archive.sseKmsKeyId();
    String algorithm = Objects.requireNonNullElse(archive.sse(), key.isEmpty() ? "" : "aws:kms");
    require(
        key.isEmpty() || algorithm.startsWith("aws:kms"),
        "sse-kms-key-id",
        algorithm + " uses no KMS key",
        "Set " + PREFIX + "sse=aws:kms, or remove this setting.");
    return new S3Encryption(algorithm, key);
  }

  private static S3Credentials credentials(
      ArchiveSettings archive, S3Address address, SSLContext tls) {
    requireOneSource(archive);
    Path tokenFile = archive.webIdentityTokenFile();
    if (tokenFile != null) {
      URI endpoint = stsEndpoint(archive, address);
      return validated(
          "web-identity-token-file",
          new WebIdentityCredentials(
              tokenFile, archive.roleArn(), endpoint, archive.region(), tls));
    }
    Path credentialsFile = archive.credentialsFile();
    if (credentialsFile != null) {
      return validated("credentials-file", new ProfileFileCredentials(credentialsFile));
    }
    require(
        !archive.accessKey().isEmpty() && archive.secretFile() != null,
        "access-key",
        "an S3 bucket needs credentials",
        CREDENTIALS_REMEDY);
    String _ = readSecret(archive);
    return new AccessKeyCredentials(archive.accessKey(), () -> currentSecret(archive));
  }

  private static void requireOneSource(ArchiveSettings archive) {
    boolean key = !archive.accessKey().isEmpty() || archive.secretFile() != null;
    boolean file = archive.credentialsFile() != null;
    boolean token = archive.webIdentityTokenFile() != null;
    require(
        Collections.frequency(List.of(key, file, token), true) <= 1,
        file ? "credentials-file" : "web-identity-token-file",
        "several sources of credentials are set",
        CREDENTIALS_REMEDY);
    require(
        token || (archive.roleArn().isEmpty() && archive.stsEndpoint() == null),
        "web-identity-token-file",
        "role-arn and sts-endpoint need a web identity token",
        "Set the token's file, or remove these settings.");
  }

  private static URI stsEndpoint(ArchiveSettings archive, S3Address address) {
    String configured = archive.stsEndpoint();
    if (configured != null) {
      return URI.create(configured);
    }
    Optional<String> amazon = address.stsEndpoint(archive.region());
    require(
        amazon.isPresent(),
        "sts-endpoint",
        "the token service of this object store is unknown",
        "Set its address. For MinIO, that is " + address.origin() + ".");
    require(
        !archive.roleArn().isEmpty(),
        "role-arn",
        "Amazon's token service needs a role",
        "Set the ARN of the role that trusts the token.");
    return URI.create(amazon.orElseThrow());
  }

  private static S3Credentials validated(String setting, S3Credentials credentials) {
    try {
      credentials.validate();
      return credentials;
    } catch (ArchiveException e) {
      throw new NodeStartException(
          "The archive's credentials cannot be read",
          PREFIX + setting,
          e.getMessage(),
          e.remedy(),
          e);
    }
  }

  private static String readSecret(ArchiveSettings archive) {
    return Objects.requireNonNull(
        SecretFileReader.read(PREFIX + "secret-file", archive.secretFile(), null));
  }

  private static String currentSecret(ArchiveSettings archive) {
    try {
      return readSecret(archive);
    } catch (NodeStartException e) {
      throw ArchiveException.unavailable(e.where() + " cannot be read: " + e.why(), e.remedy(), e);
    }
  }

  private static void require(boolean satisfied, String setting, String why, String remedy) {
    if (!satisfied) {
      throw new NodeStartException(
          "The archive's settings are invalid", PREFIX + setting, why, remedy);
    }
  }
}
