package io.escrowmq.stream.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The rules for deleting the state stores that a new version of a stream topology no longer uses. A
 * store is first marked in the application's row, so that no topology can continue with a partly
 * deleted store. Stateless.
 */
public final class StoreDeletion {

  /** The {@link Plan.Step#meaning} of a state store that is marked for deletion. */
  private static final String MARK = "(being deleted)";

  /**
   * The characters that may follow a store's name in a key ({@code
   * docs/internals/formats/streams.md}).
   */
  private static final List<String> ROW_KINDS = List.of("=", ":", "@", "#");

  private StoreDeletion() {}

  /**
   * Returns the step marked for deletion. A step that repartitions, which includes an input table,
   * is returned unchanged, because tasks keep their offsets in that step's queues.
   */
  static Plan.Step marked(Plan.Step step) {
    return step.handsOver() ? step : new Plan.Step(step.name(), MARK, false);
  }

  private static boolean isMarked(Plan.Step step) {
    return step.meaning().equals(MARK);
  }

  public static boolean isPending(ApplicationRow row) {
    return row.retired().stream().anyMatch(StoreDeletion::isMarked);
  }

  /** Returns the key prefixes of the rows that the marked stores have in a partition. */
  public static List<byte[]> prefixes(ApplicationRow row, int partition) {
    return row.retired().stream()
        .filter(StoreDeletion::isMarked)
        .flatMap(step -> ROW_KINDS.stream().map(kind -> (step.name() + kind).getBytes(UTF_8)))
        .map(name -> ByteBuffer.allocate(1 + name.length).put((byte) partition).put(name).array())
        .toList();
  }

  /**
   * Returns a partition's task row after some of its state was deleted. The row has the next epoch,
   * which fences the task's owner, and no watermarks of retired steps.
   */
  public static TaskRow afterDeleting(ApplicationRow row, TaskRow task, StateSize deleted) {
    Map<String, Long> watermarks = new HashMap<>(task.progress().watermarks());
    row.retired().forEach(step -> watermarks.remove(step.name()));
    return new TaskRow(
        task.name(),
        task.epoch() + 1,
        task.commit(),
        new TaskRow.Progress(task.progress().positions(), watermarks, task.progress().activeMs()),
        task.counts(),
        task.size().plus(new StateSize(-deleted.rows(), -deleted.bytes())),
        task.stop(),
        task.skip());
  }

  /** Returns the application's row without the marked stores. */
  public static ApplicationRow completed(ApplicationRow row) {
    return new ApplicationRow(
        row.name(),
        row.layout(),
        row.plan(),
        row.retired().stream().filter(step -> !isMarked(step)).toList(),
        row.formerInputs(),
        row.resetting());
  }
}
