package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.tx.requests.TxHandle;
import org.junit.jupiter.api.Test;

final class GroupCheckScheduleTest {

  private final GroupCheckSchedule groupCheckSchedule = new GroupCheckSchedule();

  @Test
  void givesEachGroupItsOwnInOrderOfTime() {
    groupCheckSchedule.add("a", handle(1), 20);
    groupCheckSchedule.add("a", handle(2), 10);
    groupCheckSchedule.add("b", handle(3), 5);

    assertThat(groupCheckSchedule.groups()).containsExactlyInAnyOrder("a", "b");
    assertThat(groupCheckSchedule.isDue("a", 9)).isFalse();
    assertThat(groupCheckSchedule.take("a", 9)).isEmpty();
    assertThat(groupCheckSchedule.isDue("a", 10)).isTrue();
    assertThat(groupCheckSchedule.take("a", 30)).contains(handle(2));
    assertThat(groupCheckSchedule.take("a", 30)).contains(handle(1));
    assertThat(groupCheckSchedule.take("a", 30)).isEmpty();
    assertThat(groupCheckSchedule.groups()).containsExactly("b");
  }

  @Test
  void whatIsAddedTwiceIsThereOnce() {
    groupCheckSchedule.add("a", handle(1), 10);
    groupCheckSchedule.add("a", handle(1), 10);
    assertThat(groupCheckSchedule.size()).isEqualTo(1);

    groupCheckSchedule.decided("a", handle(1), 10);
    groupCheckSchedule.decided("a", handle(1), 10);

    assertThat(groupCheckSchedule.size()).isZero();
    assertThat(groupCheckSchedule.groups()).isEmpty();
  }

  @Test
  void transactionsAreNotedOnlyBesideMany() {
    for (int i = 0; i < GroupCheckSchedule.TRACKING_THRESHOLD; i++) {
      groupCheckSchedule.opened("a", handle(i), i);
    }
    assertThat(groupCheckSchedule.size()).isZero();
    groupCheckSchedule.opened("a", handle(GroupCheckSchedule.TRACKING_THRESHOLD), 7);
    assertThat(groupCheckSchedule.take("a", 7))
        .contains(handle(GroupCheckSchedule.TRACKING_THRESHOLD));
    for (int i = 0; i < GroupCheckSchedule.TRACKING_THRESHOLD; i++) {
      groupCheckSchedule.decided("a", handle(i), i);
    }
    groupCheckSchedule.opened("a", handle(GroupCheckSchedule.TRACKING_THRESHOLD + 1), 7);
    assertThat(groupCheckSchedule.size()).isZero();

    GroupCheckSchedule later = new GroupCheckSchedule();
    later.setOpen(GroupCheckSchedule.TRACKING_THRESHOLD);
    later.opened("a", handle(1), 7);
    assertThat(later.size()).as("those found at a start count").isOne();
  }

  @Test
  void aGroupWithManyTakesNothingFromOneWithFew() {
    groupCheckSchedule.add("before", handle(1), Long.MAX_VALUE);
    for (int i = 0; i < 3 * GroupCheckSchedule.MAX_ENTRIES; i++) {
      groupCheckSchedule.add("many", handle(i), i);
    }
    groupCheckSchedule.add("after", handle(2), Long.MAX_VALUE);

    assertThat(groupCheckSchedule.size()).isLessThanOrEqualTo(GroupCheckSchedule.MAX_ENTRIES);
    assertThat(groupCheckSchedule.take("before", Long.MAX_VALUE)).contains(handle(1));
    assertThat(groupCheckSchedule.take("after", Long.MAX_VALUE)).contains(handle(2));
    assertThat(groupCheckSchedule.take("many", 0)).as("the earliest stay").contains(handle(0));
  }

  @Test
  void memoryIsBoundedHoweverManyGroupsThereAre() {
    for (int i = 0; i < 2 * GroupCheckSchedule.MAX_ENTRIES; i++) {
      groupCheckSchedule.add("g" + i / 20, handle(i), i);
    }
    assertThat(groupCheckSchedule.size()).isLessThanOrEqualTo(GroupCheckSchedule.MAX_ENTRIES);
    assertThat(groupCheckSchedule.groups())
        .hasSizeLessThanOrEqualTo(GroupCheckSchedule.MAX_GROUPS)
        .contains("g0");
  }

  private static TxHandle handle(long number) {
    return new TxHandle(number, 0);
  }
}
