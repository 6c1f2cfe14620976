package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.node.NodeStartException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Settings are only validated here; no bucket is contacted. */
final class ArchiveSettingsTest {

  @Test
  void anAddressIsEnough() {
    assertThat(options("lock=off")).isEmpty();
    ArchiveOptions options = options("url=file:archive;lock=false").orElseThrow();
    assertThat(options.maxAge()).isEqualTo(Duration.ofDays(90));
    assertThat(options.topics().selects("%DLQ%billing")).isTrue();
    assertThat(options.topics().selects("RMQ_SYS_TRACE_TOPIC")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "max-age=90d,no address",
    "topics=payments,no address",
    "max-wait=5m,no address",
    "max-rate=1MB,no address",
    "object-size=1MB,no address",
    "cache-size=1GB,no address",
    "url=file:a;region=eu-west-1,a directory has no",
    "url=file:a;timeout=5s,a directory has no",
    "url=https://b.s3.example;path-style=false,needs credentials",
    "url=s3://bucket,must be file:DIRECTORY",
    "url=https://key:secret@s3.example/b,without a user",
    "url=https://s3.example/b/../c,must be file:DIRECTORY",
    "url=file://host/archive,must be file:DIRECTORY",
    "url=https://s3.example,names no bucket",
    "url=https://s3.example/b,needs credentials",
    "url=file:a;lock=compliance,a directory has no",
    "url=file:a;sse=aws:kms,a directory has no",
    "credentials-file=c,no address",
    "url=https://s3.example/b;sse=kms,must be AES256",
    "url=https://s3.example/b;sse=AES256;sse-kms-key-id=k,uses no KMS key",
    "url=https://s3.example/b;access-key=k;credentials-file=c,several sources",
    "url=https://s3.example/b;credentials-file=missing,NoSuchFileException",
    "url=https://s3.example/b;role-arn=escrowmq,must be an ARN",
    "url=https://s3.example/b;role-arn=arn:r,need a web identity token",
    "url=https://s3.example/b;web-identity-token-file=t,token service of this object store is unknown",
    "url=https://s3.example/b;sts-endpoint=sts.example,must be https://HOST",
    "url=https://s3.example/b;web-identity-token-file=missing;sts-endpoint=https://sts.example,NoSuchFileException",
    "url=file:a;max-age=1d,less time than the local store",
    "url=file:a;topics=!orders,at least one",
    "url=file:a;topics=*-audit,may end with"
  })
  void settingsThatCannotBeHonouredAreRefused(String settings, String cause) {
    assertThatThrownBy(() -> options(settings))
        .isInstanceOfSatisfying(NodeStartException.class, e -> assertThat(e.why()).contains(cause));
  }

  private static Optional<ArchiveOptions> options(String settings) {
    return ArchiveOptionsFactory.from(
        CommandSettingsBinder.bind(
            Stream.of(settings.split(";", -1))
                .map(it -> it.split("=", 2))
                .collect(Collectors.toMap(it -> "escrowmq.archive." + it[0], it -> it[1]))));
  }
}
