package io.escrowmq.rehearsal.partners;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.rehearsal.site.Vendor;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The administrator's connections to the database of a partner bank. Not thread-safe. */
public final class PartnerDatabase {
  /** In the samples, these are a debit, a credit and a saga step. */
  private static final int CONCURRENT_TRANSACTIONS = 3;

  private final PartnerBank bank;
  private final Vendor vendor;
  private final JdbcClient reader;
  private final JdbcClient lockHolder;

  PartnerDatabase(PartnerBank bank, Site site, Cleanup cleanup) {
    this.bank = bank;
    this.vendor = site.database().product().vendor();
    String url = site.applicationDatabases().administratorUrl(bank.database());
    reader = JdbcClient.create(cleanup.add(new SingleConnectionDataSource(url, true)));
    lockHolder = JdbcClient.create(cleanup.add(new SingleConnectionDataSource(url, true)));
  }

  /** Locks all accounts, and waits until the bank's transactions are blocked. */
  public void blockTransactions() throws Exception {
    lockHolder.sql("begin").update();
    lockHolder.sql("update account set cents = cents").update();
    String sessions =
        switch (vendor) {
          case POSTGRESQL ->
              "pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
          case MYSQL ->
              "information_schema.processlist where db = database() and info like 'select cents %'";
        };
    await(bank.id() + " is in mid-transaction", () -> count(sessions) >= CONCURRENT_TRANSACTIONS);
  }

  public void unblockTransactions() {
    lockHolder.sql("rollback").update();
  }

  public long credits() {
    return count("entry where kind = 'credit'");
  }

  long outboxRows() {
    return count("escrow_outbox");
  }

  private long count(String rows) {
    return reader.sql("select count(*) from " + rows).query(Long.class).single();
  }

  long cents() {
    return reader.sql("select sum(cents) from account").query(Long.class).single();
  }

  /** Returns the entries in insertion order, and then the outcomes. */
  Stream<LedgerEntry> effects() {
    List<LedgerEntry> entries =
        reader
            .sql("select id, kind, owner, cents from entry order by seq")
            .query((row, _) ->
                new LedgerEntry(
                    bank,
                    row.getString(1),
                    LedgerEntry.Kind.valueOf(row.getString(2).toUpperCase(Locale.ROOT)),
                    row.getString(3),
                    row.getLong(4)))
            .list();
    List<LedgerEntry> outcomes =
        reader
            .sql("select id, complete from outcome")
            .query((row, _) -> LedgerEntry.outcome(bank, row.getString(1), row.getBoolean(2)))
            .list();
    return Stream.concat(entries.stream(), outcomes.stream());
  }
}
