package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.journal.Journal;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import org.junit.jupiter.api.Test;

/** The guest's contract on PostgreSQL, with defaults that differ from the server's settings. */
class PostgresGuestIT extends GuestConnectionContract {

  /** Returns the URL of a role whose default schema has its name, as a pooler requires. */
  @Override
  String newDatabase() {
    String url = PostgresServer.urlFor(directory);
    String role = PostgresServer.schemaOf(directory);
    PostgresServer.execute(
        url,
        """
        create role %1$s login superuser;
        alter role %1$s set default_transaction_isolation = serializable;
        alter role %1$s set synchronous_commit = off
        """
            .formatted(role));
    return url.replace("user=postgres", "user=" + role);
  }

  @Test
  void checkBacksStillWriteAtReadCommitted() throws Exception {
    execute(
        "alter table escrow_tx add level text default current_setting('transaction_isolation')");
    execute("alter table escrow_tx add sync text default current_setting('synchronous_commit')");
    try (JournalCheck check = journalCheck()) {
      assertThat(check.settle("server")).isPresent();
    }
    assertThat(Journal.create().hasCommitted(session, "library")).isPresent();

    assertThat(column("select level from escrow_tx"))
        .containsExactly("read committed", "read committed");
    assertThat(column("select sync from escrow_tx where tx_id = 'server'")).containsExactly("on");
  }
}
