package io.escrowmq.job.worker.delivery;

import io.escrowmq.job.protocol.JsonLines;
import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.SqlScriptException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The declarations that a delivered table has had. The planner extends the history with each change
 * of a job, and the server stores it as {@link JobDelivery#declarations}.
 */
public final class DeclarationHistory {
  /** Older declarations are forgotten, unless their messages still wait. */
  private static final int MAX_DECLARATIONS = 32;

  private DeclarationHistory() {}

  /**
   * Returns the history after a change.
   *
   * @throws IllegalArgumentException if the change makes waiting results ambiguous
   */
  public static String extend(
      PlannerRequest.PlanDelivery request, Function<String, CompiledScript> compiler) {
    String table = request.delivery().table();
    TableDeclaration next = TableDeclaration.of(compiler.apply(request.script()), table);
    List<TableDeclaration> before = before(request, compiler);
    List<TableDeclaration> after = new ArrayList<>();
    if (!before.isEmpty() && before.getLast().isSameAs(next)) {
      before.forEach(it -> after.add(it.withOriginsOf(next)));
      after.removeLast();
    } else {
      before.forEach(
          it -> after.add(it.until(Math.min(it.untilMs(), request.nowMs())).mappedTo(next)));
    }
    after.add(next);
    while (after.size() > MAX_DECLARATIONS
        && after.getFirst().untilMs() < request.waitingSinceMs()) {
      after.removeFirst();
    }
    // A delivery that a conflict already blocks accepts every change, because only a change can
    // unblock the delivery.
    Optional<String> conflict = conflict(after, request.waitingSinceMs());
    if (request.refusesConflicts()
        && conflict.isPresent()
        && conflict(before, request.waitingSinceMs()).isEmpty()) {
      throw new IllegalArgumentException(
          "the change is ambiguous for the undelivered results of table %s: %s. Apply the change when these results have been delivered, or deliver the new results through a second table"
              .formatted(table, conflict.get()));
    }
    return JsonLines.format(after);
  }

  private static List<TableDeclaration> before(
      PlannerRequest.PlanDelivery request, Function<String, CompiledScript> compiler) {
    String storedScript = request.storedScript();
    if (storedScript == null) {
      return List.of();
    }
    try {
      return read(request.delivery(), () -> compiler.apply(storedScript));
    } catch (SqlScriptException e) {
      if (request.waitingSinceMs() == Long.MAX_VALUE) {
        return List.of();
      }
      throw new IllegalArgumentException(
          "the undelivered results of table %s need the stored script, which no longer compiles: %s. Restore the Java functions that the script calls"
              .formatted(request.delivery().table(), e.getMessage()),
          e);
    }
  }

  /**
   * Returns the declarations, oldest first. A delivery without a stored history has only its
   * script's declaration.
   */
  static List<TableDeclaration> read(JobDelivery delivery, Supplier<CompiledScript> script) {
    return delivery.declarations().isEmpty()
        ? List.of(TableDeclaration.of(script.get(), delivery.table()))
        : List.of(JsonLines.parse(delivery.declarations(), TableDeclaration[].class));
  }

  private static Optional<String> conflict(List<TableDeclaration> history, long sinceMs) {
    return history.stream()
        .filter(it -> it.untilMs() >= sinceMs)
        .map(TableDeclaration::conflict)
        .filter(it -> !it.isEmpty())
        .findFirst();
  }
}
