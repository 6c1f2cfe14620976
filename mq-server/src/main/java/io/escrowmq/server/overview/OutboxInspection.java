package io.escrowmq.server.overview;

import io.escrowmq.server.outbox.RoutineUpgrade;
import io.escrowmq.server.outbox.TableStall;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/** Reports the problems of applications' outbox tables. */
public final class OutboxInspection {

  private static final long MAX_ROW_AGE_MS = 60_000;

  private static final DetailsLink STATUS = new DetailsLink("cluster", "status");

  private OutboxInspection() {}

  static void run(BrokerServices broker, BrokerInspection inspection) {
    Map<OutboxProblem, Integer> counts = new EnumMap<>(OutboxProblem.class);
    for (OutboxStatus status : broker.outboxes().admin().list()) {
      DetailsLink link =
          new DetailsLink(
              "outboxes?open=" + DetailsLink.urlEncode(status.lease().source()), "outbox list");
      problemsOf(status)
          .forEach((problem, text) -> {
            if (counts.merge(problem, 1, Integer::sum) <= BrokerInspection.MAX_DRAFTS_PER_CODE) {
              boolean silent = problem == OutboxProblem.OUTBOX_SILENT;
              // The relay of an application that has stopped cleanly is silent too.
              inspection.add(
                  FindingDraft.of(problem.code(), link)
                      .subject(nameOf(status))
                      .since(silent ? (Long) status.reportedAtMs() : null)
                      .urgentOnlyIf(!silent || status.report().waitingRows() > 0)
                      .text(text));
            }
          });
    }
  }

  /** Adds the outboxes that this server relays. */
  static void runForServer(Map<String, Optional<TableStall>> relays, BrokerInspection inspection) {
    relays.forEach((name, stall) ->
        stall
            .filter(TableStall::isLasting)
            .map(it -> "The server cannot send the rows of outbox " + name + ": " + it.cause())
            .ifPresent(text ->
                inspection.add(Finding.Code.OUTBOX_NOT_SENDING, null, name, null, text, STATUS)));
  }

  static void reportRoutines(Map<String, RoutineUpgrade> outdated, BrokerInspection inspection) {
    outdated.forEach((name, routines) ->
        inspection.add(
            FindingDraft.of(
                    Finding.Code.ROUTINES_OUTDATED, new DetailsLink("outboxes", routines.command()))
                .subject(name)
                .text(
                    "The SQL routines in the database of outbox %s have version %s, and lack the corrections of version %s."
                            .formatted(name, routines.fromVersion(), routines.toVersion())
                        + " Run the script of './mq "
                        + routines.command()
                        + "' in that database")));
  }

  /** Returns the description of each problem of an outbox. */
  public static Map<OutboxProblem, String> problemsOf(OutboxStatus status) {
    OutboxReport report = status.report();
    String name = nameOf(status);
    Map<OutboxProblem, String> problems = new EnumMap<>(OutboxProblem.class);
    if (status.silent()) {
      problems.put(
          OutboxProblem.OUTBOX_SILENT,
          "The relay of outbox %s has stopped reporting; committed rows wait until a relay runs, and reaches the database and this broker"
              .formatted(name));
    } else if (report.oldestAgeMs() > MAX_ROW_AGE_MS) {
      problems.put(
          OutboxProblem.OUTBOX_BEHIND,
          "The oldest row of outbox %s has waited for %s s%s"
              .formatted(
                  name,
                  report.oldestAgeMs() / 1000,
                  report.error().isEmpty() ? "" : ": " + report.error()));
    }
    if (report.rejectedRows() > 0) {
      problems.put(
          OutboxProblem.OUTBOX_REJECTED,
          "Outbox %s has rejected rows (%s), which wait until they are resent or discarded"
              .formatted(name, report.rejectedRows()));
    }
    if (status.keeping().stopped() && !status.silent()) {
      problems.put(
          OutboxProblem.OUTBOX_NOT_KEEPING,
          "The relay of outbox %s no longer keeps sent messages, so a restore of the broker would lose them. Upgrade the library of that relay, and run an instance with keep-sent. To keep nothing, run './mq table keep-sent off --url JDBC_URL'"
              .formatted(name));
    }
    return problems;
  }

  private static String nameOf(OutboxStatus status) {
    String description = status.report().description();
    return description.isEmpty() ? status.lease().source() : description;
  }
}
