package io.escrowmq.storage.jdbc.owners;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.OwnerRows;
import io.escrowmq.tables.internal.TableOwner;
import java.util.ArrayList;
import java.util.List;

/**
 * The statements of {@code mq table}. They have no parameters, so that a DBA can run them on a
 * database for which the command has no driver. Each method throws {@link IllegalArgumentException}
 * for an invalid name.
 */
public record OwnerScripts(TableSchema schema) {

  /** The effect of a move on the kept batches of an outbox. */
  public enum KeptBatches {
    /** The outbox is known to have none. */
    NONE,
    /** The next relay sends those that the new cluster lacks. */
    OFFER,
    DROP
  }

  /**
   * The relay of the new cluster resets the brokers' positions, so a wrong id destroys nothing
   * except dropped batches.
   */
  public List<String> moveOutbox(String cluster, KeptBatches kept) {
    String relay = schema.qualify("escrow_outbox_relay");
    List<String> script = new ArrayList<>();
    script.add("update %s set %s".formatted(relay, OwnerRows.REVOKE_LEASE));
    if (kept == KeptBatches.DROP) {
      script.add("delete from " + schema.qualify(ApplicationTable.OUTBOX_SENT));
    } else if (kept == KeptBatches.OFFER) {
      // Only relays that keep batches write the row of the database.
      script.add(
          "update %1$s set source_id = concat('%2$s', sole_broker), sole_broker = null where name = '%3$s' and sole_broker is not null and (select n from (select count(*) n from %1$s where name = '%4$s') keeping) = 1"
              .formatted(relay, OwnerRows.MOVED, OwnerRows.POSITIONS, OwnerRows.DATABASE));
    }
    script.add("delete from %s where name = '%s'".formatted(relay, OwnerRows.DATABASE));
    script.add(insertAttribute(OwnerRows.OWNER));
    script.add(updateAttribute(OwnerRows.OWNER, ownerText(cluster)));
    return script;
  }

  /** The holder of the lease deletes the batches that are older. 0 turns keeping off. */
  public List<String> keepSent(long timeMs) {
    return List.of(
        insertAttribute(KeepSentRow.NAME),
        updateAttribute(KeepSentRow.NAME, Long.toString(timeMs)));
  }

  private String insertAttribute(String name) {
    return "insert into %1$s (name, source_id, epoch, holder, heartbeat) select '%2$s', source_id, 0, 0, 0 from %1$s where name = 'lease' and not exists (select 1 from %1$s where name = '%2$s')"
        .formatted(schema.qualify("escrow_outbox_relay"), name);
  }

  private String updateAttribute(String name, String text) {
    return "update %s set sole_broker = '%s' where name = '%s'"
        .formatted(schema.qualify("escrow_outbox_relay"), text, name);
  }

  public List<String> moveJournal(String cluster) {
    String journal = schema.qualify(ApplicationTable.JOURNAL);
    return List.of(
        "delete from %s where tx_id like '%s%%' and state = 'J'"
            .formatted(journal, JournalTable.OWNER_ROW),
        "insert into %s (tx_id, state) values ('%s%s', 'J')"
            .formatted(journal, JournalTable.OWNER_ROW, ownerText(cluster)));
  }

  /** Keeps the checkpoints, to which the groups of a copied store return. */
  public List<String> moveInbox(String cluster) {
    return List.of(
        "update %s set message_key = '%s' where %s"
            .formatted(schema.qualify(InboxOwnerRow.TABLE), ownerText(cluster), InboxOwnerRow.KEY));
  }

  /** Lets the rows that wait for a broker go to the other brokers. */
  public List<String> releaseBroker(String broker) {
    if (!broker.matches("[^'\\\\\\p{Cntrl}]{1,200}")) {
      throw new IllegalArgumentException(
          "A broker's name has 1 to 200 characters, without quotes and backslashes.");
    }
    String outbox = schema.qualify(ApplicationTable.OUTBOX);
    return List.of(
        "update %s_relay set %s".formatted(outbox, OwnerRows.REVOKE_LEASE),
        "update %s_relay set sole_broker = null where name = 'lease' and sole_broker = '%s'"
            .formatted(outbox, broker),
        "delete from %s_relay where name = '%s%s'".formatted(outbox, OwnerRows.SENT, broker),
        "update %s set state = 'new' where state = 'broker:%s'".formatted(outbox, broker));
  }

  private static String ownerText(String cluster) {
    if (!cluster.matches("[0-9a-f]{16}")) {
      throw new IllegalArgumentException(
          "A cluster id has 16 lower-case hexadecimal digits, as in the application's error. Got: '"
              + cluster
              + "'.");
    }
    return new TableOwner(cluster, "").text();
  }
}
