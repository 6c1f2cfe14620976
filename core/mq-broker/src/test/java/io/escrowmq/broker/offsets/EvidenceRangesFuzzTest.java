package io.escrowmq.broker.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class EvidenceRangesFuzzTest {

  private static final List<RangeEvidence> KINDS =
      List.of(
          new RangeEvidence.Unread(),
          new RangeEvidence.BeforeStart(),
          RangeEvidence.Read.ALL,
          new RangeEvidence.Skipped("ann", 7, "ticket"));

  private final RowFuzzer<EvidenceRanges> rows =
      new RowFuzzer<>(
          row -> EvidenceRanges.decode(row.value().toArray()), it -> Bytes.wrap(it.encode()));

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    rows.check(bytes);
  }

  @Test
  void rangesEqualAnArrayAndAreReadBack() {
    Random random = new Random(Seeds.seed("EvidenceRangesFuzzTest"));
    RangeEvidence[] expected = new RangeEvidence[50];
    Arrays.fill(expected, KINDS.getFirst());
    EvidenceRanges ranges = EvidenceRanges.EMPTY;
    for (int step = 0; step < 300; step++) {
      int from = random.nextInt(40);
      int to = from + random.nextInt(10);
      RangeEvidence kind = KINDS.get(random.nextInt(KINDS.size()));
      Arrays.fill(expected, from, to, kind);
      ranges = ranges.with(List.of(new OffsetRange(from, to)), kind);
      assertThat(LongStream.range(0, 50).mapToObj(ranges::at)).containsExactly(expected);
      assertThat(ranges.from(from).at(from)).isEqualTo(expected[from]);
      assertThat(ranges.from(from).starts().headMap((long) from)).hasSizeLessThan(2);
    }
    rows.checkMutationsOf(ranges);
  }

  @Test
  void theLowestRangesLoseTheirEvidenceAtTheLimit() {
    EvidenceRanges ranges =
        EvidenceRanges.EMPTY
            .withRead(OffsetRange.of(0), RangeEvidence.Read.ALL)
            .with(
                LongStream.rangeClosed(1, 5_000).mapToObj(it -> OffsetRange.of(2 * it)).toList(),
                KINDS.getLast());

    assertThat(ranges.starts()).hasSizeLessThanOrEqualTo(EvidenceRanges.MAX_RANGES);
    assertThat(ranges.at(2)).isEqualTo(new RangeEvidence.Unread());
    assertThat(ranges.at(10_000)).isEqualTo(KINDS.getLast());
  }
}
