package io.escrowmq.benchmarks.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;

class ScalingResultTest {

  @Test
  void aCostThatGrowsWithTheSizePasses() {
    ScalingResult row = row(GrowthMeasure.TIME, 0.1, 1.0, 10.0);

    assertThat(row.exponent()).isCloseTo(1, within(0.001));
    assertThat(row.isTooSteep()).isFalse();
    assertThat(row.toString())
        .contains("100 ms", "1.0 s", "10.0 s", "1.00")
        .doesNotContain("ABOVE");
  }

  @Test
  void aCostThatGrowsWithTheSquareIsMarked() {
    ScalingResult row = row(GrowthMeasure.TIME, 0.1, 10.0, 1000.0);

    assertThat(row.exponent()).isCloseTo(2, within(0.001));
    assertThat(row.isTooSteep()).isTrue();
    assertThat(row.toString()).contains("ABOVE 1.1");
  }

  @Test
  void aSquareThatShowsLateIsFoundToo() {
    ScalingResult row = row(GrowthMeasure.TIME, 0.1, 0.11, 8.0);

    assertThat(row.exponent()).isLessThan(1.1);
    assertThat(row.steepestStep()).isGreaterThan(1.8);
    assertThat(row.isTooSteep()).isTrue();
  }

  @Test
  void aLookUpMayNotGrowWithTheSize() {
    assertThat(row(GrowthMeasure.LOOK_UP, 0.002, 0.002, 0.003).isTooSteep()).isFalse();
    assertThat(row(GrowthMeasure.LOOK_UP, 0.002, 0.005, 0.015).isTooSteep()).isTrue();
  }

  @Test
  void belowTheFloorEverythingIsFlat() {
    ScalingResult row = row(GrowthMeasure.LOOK_UP, 0.000_001, 0.000_01, 0.000_9);

    assertThat(row.exponent()).isZero();
    assertThat(row.toString()).endsWith("flat");
  }

  @Test
  void aGroupThatStandsStillIsFoundAtAnySize() {
    assertThat(row(GrowthMeasure.REBALANCE, 0.9, 0.8, 1.9).isTooSteep()).isFalse();
    assertThat(row(GrowthMeasure.REBALANCE, 0.9, 30.0, 1.9).isTooSteep()).isTrue();
  }

  @Test
  void oneFigureHasNoGrowth() {
    assertThatThrownBy(() -> row(GrowthMeasure.TIME, 1.0))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static ScalingResult row(GrowthMeasure measure, Double... figures) {
    return new ScalingResult("made", measure, List.of(figures));
  }
}
