package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.RetentionPolicy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Verifies the defaults and ranges of the options, and the errors for misspelled options. */
class CommitLogOptionsTest {

  @Test
  void everythingHasADefault() {
    CommitLogOptions options = parse(Map.of());
    assertThat(options.ringBytes()).isEqualTo(64 << 20);
    assertThat(options.segmentBytes()).isEqualTo(256L << 20);
    assertThat(options.disk().expirePercent()).isEqualTo(85);
    assertThat(options.disk().refuseSegmentPercent()).isEqualTo(90);
    assertThat(options.disk().readOnlyPercent()).isEqualTo(95);
  }

  @Test
  void anUnknownKeyIsRefusedWithTheKnownOnes() {
    assertThatThrownBy(() -> parse(Map.of("segment-byte", "1")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("segment-byte")
        .hasMessageContaining("segment-bytes");
  }

  @Test
  void valuesOutOfRangeAreRefused() {
    assertThatThrownBy(() -> parse(Map.of("segment-bytes", "10")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("64KB");
    assertThatThrownBy(() -> parse(Map.of("ring-bytes", "3000000")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("power of two");
    assertThatThrownBy(() -> parse(Map.of("group-bytes", "many")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("many");
    assertThatThrownBy(() -> parse(Map.of("direct-io", "maybe")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("true or false");
  }

  @Test
  void defaultsFollowTheSizeLimitButExplicitValuesDoNot() {
    RetentionPolicy limit = new RetentionPolicy(Duration.ofDays(3), 1L << 30);
    CommitLogOptions defaults = CommitLogOptions.of(Map.of(), limit);
    assertThat(defaults.segmentBytes()).isEqualTo(32L << 20);
    assertThat(defaults.segmentFiles().spareBytes()).isEqualTo(64L << 20);

    CommitLogOptions explicit =
        CommitLogOptions.of(
            Map.of("segment-bytes", "268435456", "spare-bytes", "1073741824"), limit);
    assertThat(explicit.segmentBytes()).isEqualTo(256L << 20);
    assertThat(explicit.segmentFiles().spareBytes()).isEqualTo(1L << 30);
    assertThat(
            CommitLogOptions.of(Map.of("first-segment-bytes", "134217728"), limit)
                .firstSegmentBytes())
        .isEqualTo(128L << 20);
  }

  @Test
  void groupsAndColdReadsGrowOnlyIfTheirLimitsAreNotSet() {
    assertThat(parse(Map.of()).groupBytes()).isEqualTo(8 << 20);
    assertThat(parse(Map.of("ring-bytes", "8388608")).groupBytes()).isEqualTo(1 << 20);
    assertThat(parse(Map.of()).coldReads().maxExtraBytesPerSecond()).isEqualTo(512L << 20);

    CommitLogOptions explicit =
        parse(Map.of("group-bytes", "1048576", "cold-read-bytes-per-second", "67108864"));
    assertThat(explicit.groupBytes()).isEqualTo(1 << 20);
    assertThat(explicit.coldReads().maxExtraBytesPerSecond()).isEqualTo(64L << 20);
  }

  private static CommitLogOptions parse(Map<String, String> options) {
    return CommitLogOptions.of(options, RetentionPolicy.DEFAULT);
  }
}
