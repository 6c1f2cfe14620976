package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.bank.StandingOrder;
import io.escrowmq.rehearsal.site.Cleanup;
import java.util.List;
import java.util.Set;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The administrator's connection to the database of a Spring service. Not thread-safe. */
public final class BankDatabase {
  private final JdbcClient database;

  BankDatabase(String url, Cleanup cleanup) {
    database = JdbcClient.create(cleanup.add(new SingleConnectionDataSource(url, true)));
  }

  /** Starts or stops the customers, after any transaction in progress. */
  public void setOpen(boolean open) {
    database.sql("update branch set is_open = ?").param(open).update();
  }

  public void setStartsSagas(boolean starts) {
    database.sql("update branch set starts_sagas = ?").param(starts).update();
  }

  public void renameColumn(String table, String from, String to) {
    database.sql("alter table %s rename column %s to %s".formatted(table, from, to)).update();
  }

  public long rows(String table) {
    return database.sql("select count(*) from " + table).query(Long.class).single();
  }

  /** Counts the rows of a table whose messages to a topic have left the outbox. */
  public long relayed(String table, String topic) {
    return database
        .sql("select count(*) - (select count(*) from escrow_outbox where topic = ?) from " + table)
        .param(topic)
        .query(Long.class)
        .single();
  }

  /** Returns the standing orders in the order of their arrival. */
  public List<StandingOrder> standingOrders() {
    return database
        .sql("select id, owner, cents from booking order by arrival")
        .query((row, _) -> new StandingOrder(row.getString(1), row.getString(2), row.getLong(3)))
        .list();
  }

  /** Returns the ids of all transfers and standing orders. */
  public Set<String> paymentIds() {
    return database
        .sql("select id from transfer union select id from booking")
        .query((row, _) -> row.getString(1))
        .set();
  }

  /** Books the debits of the given payments of the credit bank, without messages. */
  public void reconcile(List<String> ids, BankDatabase credits) {
    credits.standingOrders().stream()
        .filter(order -> ids.contains(order.id()))
        .forEach(order -> order.book(database));
    for (BankRecount.TransferRow credit : credits.transfers()) {
      if (ids.contains(credit.id())) {
        database
            .sql("insert into transfer (id, owner, cents) values (?, 'Anna', ?)")
            .params(credit.id(), credit.cents())
            .update();
        database
            .sql("update account set cents = cents - ? where owner = 'Anna'")
            .param(credit.cents())
            .update();
      }
    }
  }

  long cents() {
    return database.sql("select sum(cents) from account").query(Long.class).single();
  }

  long transferCount() {
    return rows("transfer");
  }

  long count(SagaEvent event) {
    return database
        .sql("select count(*) from saga_event where kind = ?")
        .param(event.name())
        .query(Long.class)
        .single();
  }

  List<BankRecount.TransferRow> transfers() {
    return database
        .sql("select id, cents from transfer")
        .query((row, _) -> new BankRecount.TransferRow(row.getString(1), row.getLong(2)))
        .list();
  }

  List<BankRecount.SagaRow> sagaEvents() {
    return database
        .sql("select id, kind from saga_event")
        .query((row, _) ->
            new BankRecount.SagaRow(row.getString(1), SagaEvent.valueOf(row.getString(2))))
        .list();
  }
}
