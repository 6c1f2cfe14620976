package io.escrowmq.stream.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TaskAssignmentTest {
  private final TaskAssignment assignment = new TaskAssignment(0);
  private final List<TaskName> tasks =
      Stream.concat(
              Stream.of("a", "b", "c").map(it -> new TaskName(it, 0)),
              IntStream.range(0, 32).mapToObj(TaskName::partition))
          .toList();

  /** Until nobody would get another answer. */
  private Map<String, List<TaskName>> shares(String... members) {
    assignment.update(tasks, 0);
    Map<String, List<TaskName>> shares = new TreeMap<>();
    for (long seen = -1; seen != assignment.revision(); ) {
      seen = assignment.revision();
      List.of(members).forEach(it -> shares.put(it, assignment.share(it, 1, () -> true)));
    }
    assertThat(shares.values().stream().flatMap(List::stream))
        .containsExactlyInAnyOrderElementsOf(tasks);
    return shares;
  }

  @Test
  void topicsOfOneQueueGoToDifferentMembersAndPartitionsEvenly() {
    assertThat(shares("x", "y", "z").values())
        .allSatisfy(its -> {
          assertThat(its).filteredOn(it -> !it.isPartition()).hasSize(1);
          assertThat(its).filteredOn(TaskName::isPartition).hasSizeBetween(10, 11);
        });
  }

  @Test
  void aNewMemberMovesNoPartitionBetweenTheOthers() {
    Map<String, List<TaskName>> before = shares("x", "z");
    Map<String, List<TaskName>> after = shares("x", "y", "z");
    before.forEach((member, its) ->
        assertThat(its)
            .containsAll(after.get(member).stream().filter(TaskName::isPartition).toList()));
  }
}
