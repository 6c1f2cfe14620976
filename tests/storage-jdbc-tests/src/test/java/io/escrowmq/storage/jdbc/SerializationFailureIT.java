package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.contract.AtomicityContract;
import io.escrowmq.spi.storage.testkit.contract.ConcurrencyContract;
import io.escrowmq.spi.storage.testkit.contract.EngineSuites;
import io.escrowmq.spi.storage.testkit.contract.HoldContract;
import io.escrowmq.spi.storage.testkit.contract.ModelContract;
import io.escrowmq.spi.storage.testkit.contract.RetentionContract;
import io.escrowmq.spi.storage.testkit.contract.SnapshotContract;
import io.escrowmq.spi.storage.testkit.contract.TableContract;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * The database itself fails one of ten reads, changes and commits with SQLSTATE 40001, and the
 * suites of the kit notice nothing: no write is refused, lost or doubled. The suite Model compares
 * everything with the reference engine.
 */
@Tag("campaign")
class SerializationFailureIT extends EngineSuites {

  /**
   * The counters are sequences, because sequences are not rolled back. Deferrable transactions wait
   * at their start, and so never fail.
   */
  private static final String FAILURES =
      """
      create schema failures;
      set search_path to failures;
      create sequence reads; create sequence failed_reads;
      create sequence changes; create sequence failed_changes;
      create sequence commits; create sequence failed_commits;
      create function perhaps(kind text) returns boolean language plpgsql as $$ begin
        if current_setting('transaction_deferrable') = 'on' then
          return true;
        end if;
        if hashint8extended(nextval('failures.' || kind), ${seed}) % 10 = 0 then
          perform nextval('failures.failed_' || kind);
          raise serialization_failure;
        end if;
        return true;
      end $$;
      create function fire() returns trigger language plpgsql as $$ begin
        perform failures.perhaps(tg_argv[0]);
        return null;
      end $$;
      """;

  /**
   * A row security policy runs once for each query that reads a row, and a deferred trigger runs at
   * the commit.
   */
  private static final String IN_EVERY_TABLE =
      """
      do $$ declare t text; begin
        for t in select tablename from pg_tables where schemaname = current_schema() loop
          execute format('
            create trigger failing before insert or update or delete on %1$I
              execute function failures.fire(changes);
            alter table %1$I enable row level security, force row level security;
            create policy failing on %1$I using ((select failures.perhaps(''reads'')))
              with check (true)', t);
        end loop;
      end $$;
      create constraint trigger at_commit after insert on mq_group initially deferred
        for each row execute function failures.fire(commits);
      """;

  private static final Set<Path> PREPARED = ConcurrentHashMap.newKeySet();

  @TempDir static Path home;

  @BeforeAll
  static void makeFailures() {
    long seed = Seeds.seed("serialization failures");
    PostgresServer.execute(
        PostgresServer.plainUrlFor(home), FAILURES.replace("${seed}", Long.toString(seed)));
  }

  @AfterAll
  static void oneOfTenHasFailed() {
    try (Handle handle = Jdbi.open(PostgresServer.plainUrlFor(home))) {
      for (String kind : new String[] {"reads", "changes", "commits"}) {
        long all = count(handle, kind);
        long failed = count(handle, "failed_" + kind);
        System.out.printf("serialization failures: %d of %d %s%n", failed, all, kind);
        assertThat(failed).as("failed %s of %s", kind, all).isBetween(all / 14, all / 7);
      }
    }
  }

  @Override
  protected EngineUnderTest engine() {
    return DatabaseEngine.plain(SerializationFailureIT::urlFor);
  }

  private static String urlFor(Path store) {
    String url = PostgresServer.plainUrlFor(store);
    if (PREPARED.add(store)) {
      PostgresServer.execute(url, SchemaManager.script("postgresql-plain") + IN_EVERY_TABLE);
    }
    return url;
  }

  private static long count(Handle handle, String sequence) {
    return handle.select("select last_value from failures." + sequence).mapTo(long.class).one();
  }

  @Nested
  class Atomicity extends AtomicityContract {}

  @Nested
  class Concurrency extends ConcurrencyContract {}

  @Nested
  class Hold extends HoldContract {}

  @Nested
  class Model extends ModelContract {}

  @Nested
  class Retention extends RetentionContract {}

  @Nested
  class Snapshot extends SnapshotContract {}

  @Nested
  class Table extends TableContract {}
}
