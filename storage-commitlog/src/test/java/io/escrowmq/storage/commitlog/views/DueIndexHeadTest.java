package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DueIndexHeadTest {
  private static final byte[] FIRST = {0};
  private static final byte[] END = {9};

  private final DueIndexHead head = new DueIndexHead(FIRST);

  @Test
  void aKeyThatIsPublishedDuringASearchIsNotSkipped() {
    head.start(
        FIRST,
        END,
        _ -> {
          head.stage(new byte[] {3});
          head.publish();
          assertThat(head.start(FIRST, END, _ -> END)).as("a concurrent scan").isEqualTo(FIRST);
          return new byte[] {7};
        });

    assertThat(head.start(FIRST, END, bound -> bound)).containsExactly(3);
  }

  @Test
  void aCursorAboveTheBoundDoesNotRaiseIt() {
    assertThat(head.start(new byte[] {5}, END, _ -> END)).containsExactly(5);

    assertThat(head.start(FIRST, END, bound -> bound)).isEqualTo(FIRST);
  }
}
