package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jdbi.v3.core.Handle;

/**
 * Compares the cost of using table rows before and after many rewrites beside an open snapshot. One
 * row is updated, and the other is inserted and deleted in turns.
 */
final class HotRowCosts {
  private static final int VERSIONS = Integer.getInteger("escrowmq.cost.versions", 400);
  private static final int MEASURED_ROUNDS = 10;
  private static final String UPDATED = "updated";
  private static final String RECREATED = "recreated";
  private static final Bytes KEY = Bytes.utf8("key");

  /** Four versions fill a page, so that few versions show a growing cost. */
  private static final Bytes VALUE = Bytes.utf8("v".repeat(1_800));

  private final MeteredDatabase database;
  private final Storage storage;

  private HotRowCosts(MeteredDatabase database, Storage storage) {
    this.database = database;
    this.storage = storage;
  }

  static void check(MeteredDatabase database, Path directory) {
    Map<String, String> options =
        Map.of(
            "url",
            database.newSchema(),
            "retention-interval-ms",
            "0",
            "write-deadline-ms",
            "600000");
    database.execute(SchemaManager.script(database.vendor()));
    StorageSettings settings = StorageSettings.defaults(directory).withOptions(options);
    try (Storage storage = new JdbcStorageProvider().open(settings, StorageContext.system())) {
      new HotRowCosts(database, storage).compare();
    }
  }

  private void compare() {
    write(put(UPDATED));
    database.vacuumAndAnalyze();
    try (Handle _ = database.openSnapshot()) {
      Map<String, Long> early = measure();
      for (int i = 0; i < VERSIONS / 2; i++) {
        write(put(UPDATED), put(RECREATED));
        write(put(UPDATED), new Mutation.Delete(RECREATED, KEY));
      }
      Map<String, Long> late = measure();
      System.out.printf(
          "costs: %s, and after %s versions %s%n", early.values(), VERSIONS, late.values());
      assertThat(late)
          .isNotEmpty()
          .allSatisfy(
              (sql, cost) -> assertThat(cost).as(sql).isLessThanOrEqualTo(2 * early.get(sql) + 5));
    }
  }

  /** Returns the cost of one call of each statement on {@code mq_row}. */
  private Map<String, Long> measure() {
    var _ = database.takeCosts();
    Tables tables = storage.tables();
    for (int i = 0; i < MEASURED_ROUNDS; i++) {
      TableRow row = tables.get(UPDATED, KEY).orElseThrow();
      assertThat(tables.scan(UPDATED, KEY, Optional.empty(), 10)).containsExactly(row);
      assertThat(tables.get(RECREATED, KEY)).isEmpty();
      Mutation unchanged = new Mutation.Require(UPDATED, KEY, row.version());
      assertThat(write(unchanged, put(UPDATED))).isTrue();
      assertThat(write(unchanged, put(UPDATED))).isFalse();
      assertThat(
              write(new Mutation.Require(RECREATED, KEY, Mutation.Require.ABSENT), put(RECREATED)))
          .isTrue();
      assertThat(tables.get(RECREATED, KEY)).isPresent();
      write(new Mutation.Delete(RECREATED, KEY));
    }
    Map<String, Long> costs = new TreeMap<>();
    database
        .takeCosts()
        .forEach((sql, cost) -> costs.put(SourceStatement.words(sql), cost.perCall()));
    costs.keySet().removeIf(words -> !words.contains(" mq_row "));
    return costs;
  }

  private boolean write(Mutation... mutations) {
    return storage.write(WriteBatch.of(mutations)).toCompletableFuture().join().applied();
  }

  private static Mutation put(String table) {
    return new Mutation.Put(table, KEY, VALUE);
  }
}
