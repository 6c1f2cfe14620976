package io.escrowmq.job.worker.delivery;

import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.Sql;
import io.escrowmq.sql.table.BodyDeclaration;
import java.util.List;

/** The delivered table {@code revenue} of a job that changes, and the messages of its topic. */
final class DeliveryFixture {
  private JobDelivery delivery = new JobDelivery("revenue", "revenue", "ledger", "", "");
  private String script;
  private long nowMs = 1_000;

  /** Returns a script that delivers the topic, and writes it too unless {@code select} is empty. */
  static String script(String columns, String options, String select) {
    return "CREATE TABLE revenue (%s) WITH (%s'deliver-to' = 'ledger');".formatted(columns, options)
        + (select.isEmpty()
            ? ""
            : "CREATE TABLE sales (k STRING, x INT, y INT, t TIMESTAMP(3)); INSERT INTO revenue SELECT "
                + select
                + " FROM sales;");
  }

  /** Stores a script without declarations. */
  DeliveredTable storeUnchecked(String stored) {
    script = stored;
    return new DeliveredTable("books", delivery, compile(stored));
  }

  /** Applies a script while all earlier messages wait. */
  DeliveredTable apply(String columns, String select) {
    return apply(script(columns, "", select), 0);
  }

  DeliveredTable apply(String changed, long waitingSinceMs) {
    delivery =
        delivery.withDeclarations(
            DeclarationHistory.extend(
                new PlannerRequest.PlanDelivery(
                    "books", changed, script, delivery, ++nowMs, waitingSinceMs, true),
                DeliveryFixture::compile));
    return storeUnchecked(changed);
  }

  /** Returns a result that the current script has written. */
  Received result(String json) {
    return stored(
        outgoing(json)
            .property(
                BodyDeclaration.ID_PROPERTY,
                BodyDeclaration.id(compile(script).reader("revenue").declaration())));
  }

  /** Returns a message of another producer. */
  Received message(String json) {
    return stored(outgoing(json));
  }

  /** Single quotes stand for double quotes. */
  static Outgoing outgoing(String json) {
    return Outgoing.to("revenue", json.replace('\'', '"'));
  }

  Received stored(Outgoing message) {
    Received received = Received.of(Wire.with(message, "UNIQ_KEY", "id" + ++nowMs), 1);
    Wire.stored(received).bytes().putLong(MessageFormat.storeTimeAt(0), nowMs);
    return received;
  }

  private static CompiledScript compile(String script) {
    return Sql.compile("books", script, List.of());
  }
}
