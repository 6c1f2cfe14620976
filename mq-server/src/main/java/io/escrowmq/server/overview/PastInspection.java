package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Runs only the inspections that report past events, which is cheap enough for every scrape. */
public final class PastInspection {

  /** The codes that an operator ends, by an acknowledgement or by closing a recovery event. */
  public static final Set<Code> CODES =
      Set.of(
          Code.MESSAGES_LOST,
          Code.LINK_SITE_RESET,
          Code.TRANSACTION_CONFLICTS,
          Code.GROUP_POSSIBLE_DROPS,
          Code.TIME_UNSEEN,
          Code.RECOVERY_EVENT);

  private PastInspection() {}

  /** Returns a broker's findings with one of the {@link #CODES}. Blocks. */
  public static List<Finding> findings(BrokerServices broker, GroupLags lags, long nowMs) {
    BrokerInspection inspection = new BrokerInspection(broker, nowMs, Optional.empty());
    Map<String, Long> statistics = broker.operations().statistics();
    List<String> groups = GroupLags.names(broker);
    DataLossInspection losses = new DataLossInspection(broker, inspection);
    losses.deletions();
    losses.transactionConflicts(nowMs);
    losses.possibleDrops(groups, lags);
    losses.clockJump(statistics);
    new DeviceInspection(broker, inspection).run();
    RecoveryInspection.run(broker, nowMs, inspection);
    // The status of a link reads messages.
    if (statistics.getOrDefault(BrokerStatistics.LINK_SITES_WITH_GAP, 0L) > 0
        || statistics.getOrDefault(BrokerStatistics.LINK_SITES_RESET, 0L) > 0) {
      new LinkInspection(broker, inspection).run();
    }
    return inspection.findings().list().stream().filter(it -> CODES.contains(it.code())).toList();
  }
}
