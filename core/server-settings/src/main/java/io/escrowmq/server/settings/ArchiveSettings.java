package io.escrowmq.server.settings;

import io.escrowmq.archive.TopicSelector;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.s3.S3Address;
import io.escrowmq.broker.topics.TopicAttributes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/** The settings of the archive in object storage, which is disabled if {@code url} is empty. */
public record ArchiveSettings(
    @DefaultValue("") String url,
    @DefaultValue("") String accessKey,
    @Nullable Path secretFile,
    @Nullable Path credentialsFile,
    @Nullable Path webIdentityTokenFile,
    @DefaultValue("") String roleArn,
    @Nullable String stsEndpoint,
    @Nullable String sse,
    @DefaultValue("") String sseKmsKeyId,
    @DefaultValue(DEFAULT_REGION) String region,
    @Nullable Boolean pathStyle,
    @Nullable Path tlsAuthority,
    @Nullable Duration maxAge,
    @Nullable Duration confirmMaxAge,
    @DefaultValue(DEFAULT_TOPICS) String topics,
    @DefaultValue("off") ObjectLock.Mode lock,
    @DefaultValue(DEFAULT_MAX_WAIT_HOURS + "h") Duration maxWait,
    @DefaultValue(DEFAULT_OBJECT_MB + "MB") DataSize objectSize,
    @Nullable DataSize maxRate,
    @DefaultValue(DEFAULT_CACHE_MB + "MB") DataSize cacheSize,
    @DefaultValue(DEFAULT_TIMEOUT_MINUTES + "m") Duration timeout) {

  /** The prefix of these settings, without the dot. */
  public static final String PREFIX = EscrowSettings.PREFIX + ".archive";

  static final String FILE_SCHEME = "file:";

  private static final String DEFAULT_REGION = "us-east-1";
  private static final String DEFAULT_TOPICS = "*,!RMQ_SYS_TRACE_TOPIC";
  private static final int DEFAULT_MAX_WAIT_HOURS = 1;
  private static final int DEFAULT_OBJECT_MB = 32;
  private static final int DEFAULT_CACHE_MB = 64;
  private static final int DEFAULT_TIMEOUT_MINUTES = 1;
  private static final long KB = 1024;
  private static final long MB = KB * KB;

  public ArchiveSettings {
    RangeValidator.of(PREFIX + ".")
        .require(
            "url",
            isValid(url),
            " must be file:DIRECTORY or https://HOST[:PORT]/BUCKET[/PREFIX], without a user or a query,"
                + " and with only letters, digits and . _ - in the bucket and the prefix")
        .require("region", region.matches("[\\w-]+"), " must be a name such as eu-central-1")
        .require("access-key", accessKey.matches("\\p{Graph}*"), " must be ASCII without spaces")
        .require(
            "role-arn",
            roleArn.matches("(arn:\\p{Graph}+)?"),
            " must be an ARN such as arn:aws:iam::123456789012:role/escrowmq")
        .require(
            "sts-endpoint",
            stsEndpoint == null || S3Address.parse(stsEndpoint).isPresent(),
            " must be https://HOST[:PORT][/PATH], without a user or a query")
        .require(
            "sse",
            sse == null || sse.matches("AES256|aws:kms(:dsse)?"),
            " must be AES256, aws:kms or aws:kms:dsse")
        .require(
            "sse-kms-key-id", sseKmsKeyId.matches("\\p{Graph}*"), " must be ASCII without spaces")
        .require(
            "topics",
            selectorOf(topics).isValid(),
            " must be topic names with commas between them, of which at least one is not excluded."
                + " A name may end with *, and a leading ! excludes")
        .require(
            "max-age",
            maxAge == null || isBetween(maxAge.toSeconds(), 1, TopicAttributes.FOREVER.toSeconds()),
            " must be 1s to 36500d")
        .require(
            "max-wait",
            isBetween(maxWait.toSeconds(), 1, Duration.ofDays(7).toSeconds()),
            " must be 1s to 7d")
        .require(
            "timeout",
            isBetween(timeout.toSeconds(), 1, Duration.ofHours(1).toSeconds()),
            " must be 1s to 1h")
        .require(
            "object-size",
            isBetween(objectSize.toBytes(), 64 * KB, 128 * MB),
            " must be 64KB to 128MB")
        .require(
            "max-rate", maxRate == null || maxRate.toBytes() >= 64 * KB, " must be at least 64KB")
        .require("cache-size", cacheSize.toBytes() >= 4 * MB, " must be at least 4MB")
        .check();
  }

  /** Whether any S3-specific setting differs from its default. */
  boolean hasS3Settings() {
    return !(accessKey + roleArn + sseKmsKeyId).isEmpty()
        || Stream.<@Nullable Object>of(
                secretFile,
                credentialsFile,
                webIdentityTokenFile,
                stsEndpoint,
                sse,
                tlsAuthority,
                pathStyle)
            .anyMatch(Objects::nonNull)
        || lock != ObjectLock.Mode.OFF
        || !region.equals(DEFAULT_REGION)
        || !timeout.equals(Duration.ofMinutes(DEFAULT_TIMEOUT_MINUTES));
  }

  /** Whether any of the settings that apply to all bucket types differs from its default. */
  boolean hasCommonSettings() {
    return maxAge != null
        || confirmMaxAge != null
        || maxRate != null
        || !topics.equals(DEFAULT_TOPICS)
        || !maxWait.equals(Duration.ofHours(DEFAULT_MAX_WAIT_HOURS))
        || objectSize.toBytes() != DEFAULT_OBJECT_MB * MB
        || cacheSize.toBytes() != DEFAULT_CACHE_MB * MB;
  }

  private static boolean isValid(String url) {
    return url.isEmpty()
        || url.matches(FILE_SCHEME + "(?!//[^/]|~)\\P{Cc}+")
        || S3Address.parse(url).isPresent();
  }

  private static boolean isBetween(long value, long min, long max) {
    return value >= min && value <= max;
  }

  static TopicSelector selectorOf(String topics) {
    return new TopicSelector(Stream.of(topics.split(",", -1)).map(String::strip).toList());
  }
}
