package io.escrowmq.http.api.routing;

import static io.escrowmq.http.api.routing.ShardResults.await;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionPage;
import io.escrowmq.http.api.TransactionView;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Lists a group's open transactions, one shard after the other. The shards of an unavailable
 * database are skipped. The list is then not complete: after the last shard, it waits for the first
 * skipped one, and continues there. Blocks. Thread-safe.
 */
record OpenCheckLister(ShardDirectory directory, OutageNamingTransport transport) {

  private static final int NONE = -1;
  private static final Pattern CURSOR = Pattern.compile("(?:(\\d{1,4})-)?(\\d{1,4})\\.(.+)?");

  /**
   * The place of the next page, which is written as {@code [SKIPPED-]SHARD.[CURSOR]}.
   *
   * @param skipped the first skipped shard, or {@link #NONE}
   * @param cursor the shard's own cursor
   */
  private record Position(int skipped, int shard, @Nullable String cursor) {

    /** Shard 0 refuses an invalid cursor, unless that shard has issued the cursor. */
    static Position parse(@Nullable String text, int shards) {
      Matcher parts = CURSOR.matcher(Objects.requireNonNullElse(text, "0."));
      if (parts.matches()) {
        int skipped = parts.group(1) == null ? NONE : Integer.parseInt(parts.group(1));
        int shard = Integer.parseInt(parts.group(2));
        if (skipped < shard && shard < (skipped == NONE ? shards : shards + 1)) {
          return new Position(skipped, shard, parts.group(3));
        }
      }
      return new Position(NONE, 0, text);
    }

    Position after(Optional<TransactionPage> page) {
      if (page.isEmpty()) {
        return new Position(skipped == NONE ? shard : skipped, shard + 1, null);
      }
      String next = page.get().nextCursor();
      return new Position(skipped, next == null ? shard + 1 : shard, next);
    }

    String text() {
      return (skipped == NONE ? "" : skipped + "-") + shard + "." + Objects.toString(cursor, "");
    }
  }

  TransactionPage list(TransactionCall.OpenChecks call) {
    int shards = Math.max(1, directory.brokers().size());
    Position at = Position.parse(call.cursor(), shards);
    if (at.shard() == shards) {
      requireAvailable(at.skipped());
      at = new Position(NONE, at.skipped(), null);
    }
    int limit = Objects.requireNonNullElse(call.limit(), TransactionHandlers.DEFAULT_LIMIT);
    List<TransactionView> found = new ArrayList<>();
    do {
      Optional<TransactionPage> page = pageAt(at, call.group(), limit - found.size());
      page.ifPresent(it -> found.addAll(it.transactions()));
      at = at.after(page);
    } while (at.cursor() == null && at.shard() < shards && found.size() < limit);
    if (found.isEmpty() && at.skipped() != NONE) {
      // A client that ignores the cursor must not conclude that no transaction is open.
      requireAvailable(at.skipped());
    }
    boolean complete = at.shard() == shards && at.skipped() == NONE;
    return new TransactionPage(found, complete, complete ? null : at.text());
  }

  /** Returns empty if the shard's database is unavailable. */
  private Optional<TransactionPage> pageAt(Position at, String group, int limit) {
    try {
      return Optional.of(
          await(
              transport.call(
                  at.shard(), new TransactionCall.OpenChecks(group, limit, at.cursor()))));
    } catch (BrokerException | HttpProblemException e) {
      if (transport.isOutage(at.shard(), e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private void requireAvailable(int shard) {
    Optional<String> database = directory.unavailableDatabaseOf(shard);
    if (database.isPresent()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "further transactions cannot be listed, because database %s is unavailable"
              .formatted(database.get()),
          OutageNamingTransport.REMEDY);
    }
  }
}
