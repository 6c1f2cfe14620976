package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.Operations.Rate;
import io.escrowmq.spi.protocol.RetentionReport.DiskSpace;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reports broker statistics and configuration under the names that RocketMQ's admin tools expect.
 * Statistics of RocketMQ internals that have no counterpart here (thread pool queues, dispatch,
 * timers) are reported as 0, and statistics that are not measured as -1, because the tools fail if
 * they are missing.
 */
final class BrokerAdminHandler {
  private static final Rate NONE = new Rate(0, 0, 0);

  private static final String ZEROS =
      """
      msgPutTotalYesterdayMorning msgPutTotalTodayMorning
      msgGetTotalYesterdayMorning msgGetTotalTodayMorning
      sendThreadPoolQueueSize sendThreadPoolQueueCapacity sendThreadPoolQueueHeadWaitTimeMills
      pullThreadPoolQueueSize pullThreadPoolQueueCapacity pullThreadPoolQueueHeadWaitTimeMills
      queryThreadPoolQueueSize queryThreadPoolQueueCapacity queryThreadPoolQueueHeadWaitTimeMills
      EndTransactionQueueSize EndTransactionThreadPoolQueueCapacity pageCacheLockTimeMills
      dispatchBehindBytes dispatchMaxBuffer
      timerReadBehind timerOffsetBehind timerCongestNum\
      """;

  private static final String ZEROS_WITH_FRACTION = "timerEnqueueTps timerDequeueTps";
  private static final String NOT_MEASURED =
      """
      earliestMessageTimeStamp commitLogMinOffset commitLogMaxOffset
      getMessageEntireTimeMax putMessageEntireTimeMax remainTransientStoreBufferNumbs\
      """;
  private static final double GIB = 1 << 30;

  private final BrokerServices services;
  private final TimeSource time;

  BrokerAdminHandler(BrokerServices services, TimeSource time) {
    this.services = services;
    this.time = time;
  }

  /** Handles request 28, which returns the runtime statistics. */
  RemotingResponse runtime() {
    Operations operations = services.operations();
    Map<String, Long> statistics = operations.statistics();
    Map<String, Rate> rates = operations.rates();
    long nowMs = time.nowMs();
    Map<String, String> table = new TreeMap<>();
    put(table, "brokerVersion", RemotingCommand.SERVER_VERSION);
    table.put("brokerVersionDesc", "EscrowMQ");
    put(table, "bootTimestamp", operations.startedAtMs());
    put(table, "startAcceptSendRequestTimeStamp", operations.startedAtMs());
    table.put("runtime", runtime(Duration.ofMillis(nowMs - operations.startedAtMs())));
    table.put("brokerActive", "true");
    Rate sent = rates.getOrDefault(BrokerStatistics.SENT_MESSAGES_TOTAL, NONE);
    Rate pulled = rates.getOrDefault(BrokerStatistics.PULLED_MESSAGES_TOTAL, NONE);
    table.put("putTps", text(sent));
    for (String name :
        new String[] {"getTotalTps", "getFoundTps", "getTransferredTps", "getTransferedTps"}) {
      table.put(name, text(pulled));
    }
    table.put("getMissTps", text(NONE));
    long sentTotal = statistics.getOrDefault(BrokerStatistics.SENT_MESSAGES_TOTAL, 0L);
    put(table, "msgPutTotalTodayNow", sentTotal);
    put(
        table,
        "msgGetTotalTodayNow",
        statistics.getOrDefault(BrokerStatistics.PULLED_MESSAGES_TOTAL, 0L));
    put(
        table,
        "putMessageAverageSize",
        sentTotal == 0
            ? 0
            : statistics.getOrDefault(BrokerStatistics.SENT_BYTES_TOTAL, 0L) / sentTotal);
    put(table, "putMessageTimesTotal", sentTotal);
    put(
        table,
        "putMessageSizeTotal",
        statistics.getOrDefault(BrokerStatistics.SENT_BYTES_TOTAL, 0L));
    putDiskSpace(table, operations.retention().diskSpace());
    putPlaceholders(table);
    return RemotingResponse.json(object("table", table));
  }

  /** Uses the formats that rocketmq-exporter's {@code BrokerRuntimeStats} parses. */
  private static void putDiskSpace(Map<String, String> table, Optional<DiskSpace> disk) {
    String ratio =
        disk.map(it -> 1 - (double) it.freeBytes() / it.totalBytes()).orElse(-1.0).toString();
    table.put("commitLogDiskRatio", ratio);
    table.put("consumeQueueDiskRatio", ratio);
    table.put(
        "commitLogDirCapacity",
        disk.map(it ->
                String.format(
                    Locale.ROOT,
                    "Total : %.2f GiB, Free : %.2f GiB.",
                    it.totalBytes() / GIB,
                    it.freeBytes() / GIB))
            .orElse("Total : NaN B, Free : NaN B."));
  }

  private static void putPlaceholders(Map<String, String> table) {
    table.put("putMessageDistributeTime", "null");
    table.put("remainHowManyDataToFlush", "-1 B");
    for (String name : NOT_MEASURED.split("\\s+", -1)) {
      table.put(name, "-1");
    }
    for (String name : ZEROS.split("\\s+", -1)) {
      table.put(name, "0");
    }
    for (String name : ZEROS_WITH_FRACTION.split(" ", -1)) {
      table.put(name, "0.0");
    }
  }

  /**
   * Handles request 26. Returns only the configuration that admin tools need, and never a secret.
   */
  RemotingResponse config() {
    AdminRequestDispatcher.requireClusterPermission(services, Action.GET);
    BrokerIdentity broker = services.identity();
    InetSocketAddress address = broker.address();
    String text =
        """
        brokerClusterName=%s
        brokerName=%s
        brokerId=0
        brokerIP1=%s
        listenPort=%s
        """
            .formatted(
                broker.cluster(),
                broker.name(),
                address.getAddress().getHostAddress(),
                address.getPort());
    return RemotingResponse.success(
        Map.of("version", "{\"counter\":0,\"stateVersion\":0,\"timestamp\":0}"),
        text.getBytes(StandardCharsets.UTF_8));
  }

  /** Rejects requests 25 and 318, which update the configuration. */
  static RemotingResponse rejectConfigUpdate() {
    return RemotingResponse.error(
        ResponseCodes.NO_PERMISSION,
        "the configuration of this server cannot be changed at runtime: change the settings"
            + " (escrowmq.*) and restart the server");
  }

  private static void put(Map<String, String> table, String name, long value) {
    table.put(name, Long.toString(value));
  }

  /** Formats the 10-second, 1-minute and 10-minute rates, separated by spaces. */
  private static String text(Rate rate) {
    return String.format(
        Locale.ROOT, "%.2f %.2f %.2f", rate.tenSeconds(), rate.minute(), rate.tenMinutes());
  }

  private static String runtime(Duration up) {
    return "[ %s days, %s hours, %s minutes, %s seconds ]"
        .formatted(up.toDays(), up.toHoursPart(), up.toMinutesPart(), up.toSecondsPart());
  }
}
