package io.escrowmq.links;

import io.escrowmq.broker.sending.SenderDelays;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;

/** The sites that this broker knows. Thread-safe. */
final class SiteRegistry {

  private final Storage storage;
  private final TimeSource time;
  private final LinkTables tables;
  private final InboundProgress progress;
  private final BiFunction<String, String, LinkReceiver> newReceiver;
  private final Map<String, LinkedSite> sites = new ConcurrentSkipListMap<>();

  SiteRegistry(
      Storage storage,
      TimeSource time,
      LinkTables tables,
      BiFunction<String, String, LinkReceiver> newReceiver,
      SenderDelays delays) {
    this.progress = new InboundProgress(delays);
    this.storage = storage;
    this.time = time;
    this.tables = tables;
    this.newReceiver = newReceiver;
  }

  void load() {
    tables.rows(LinkedSite.TABLE, "").forEach(row -> add(keyOf(row)[0]).load(row));
    tables
        .rows(PositionStore.SESSIONS_TABLE, "")
        .forEach(row -> add(keyOf(row)[0]).receiver(keyOf(row)[1]));
  }

  private static String[] keyOf(TableRow row) {
    return row.key().asUtf8().split("@", 2);
  }

  /** Returns a site, and adds the site if it is unknown. */
  LinkedSite ensure(String name) {
    return find(name)
        .orElseGet(() -> {
          LinkLimits.checkSite(name);
          if (sites.size() >= LinkLimits.MAX_SITES) {
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                "this broker already has " + LinkLimits.MAX_SITES + " sites",
                "Delete unused sites with './mq link delete SITE --forget'.");
          }
          return add(name);
        });
  }

  private LinkedSite add(String name) {
    return sites.computeIfAbsent(
        name, _ -> new LinkedSite(storage, time, tables, newReceiver, name));
  }

  Optional<LinkedSite> find(String name) {
    return Optional.ofNullable(sites.get(name));
  }

  List<LinkedSite> listed() {
    return sites.values().stream().filter(LinkedSite::isListed).toList();
  }

  void publishProgress() {
    progress.publish(listed());
  }

  void forget(String name) {
    sites.remove(name);
  }
}
