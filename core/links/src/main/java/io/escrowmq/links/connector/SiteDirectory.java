package io.escrowmq.links.connector;

import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The brokers of another site.
 *
 * @param brokers the address of each broker, by name
 * @param connection the open connection, if the site is a single server. That server is reached at
 *     its configured address, so that one forwarded port is enough. The caller closes the
 *     connection
 */
record SiteDirectory(SortedMap<String, String> brokers, @Nullable LinkConnection connection) {

  /**
   * Queries the other site's name servers in turn until one query succeeds. If all fail, the error
   * lists every cause, so that an unreachable server does not hide another server's rejection.
   */
  static SiteDirectory query(LinkContext link, int attempt) {
    int servers = link.settings().remote().addresses().size();
    List<BrokerException> failures = new ArrayList<>();
    for (int server = 0; server < servers; server++) {
      try {
        return queryServer(link, attempt * servers + (attempt + server) % servers);
      } catch (BrokerException e) {
        failures.add(e);
      }
    }
    BrokerException main =
        failures.stream().filter(BrokerChannel::isRefusal).findFirst().orElse(failures.getFirst());
    throw new BrokerException(
        main.code(),
        failures.stream()
            .map(BrokerException::describe)
            .distinct()
            .sorted()
            .collect(Collectors.joining("; ")),
        "",
        main);
  }

  private static SiteDirectory queryServer(LinkContext link, int attempt) {
    LinkConnection nameServer = link.connectToNameServer(attempt);
    boolean kept = false;
    try {
      long shards =
          nameServer.request(new OutboundRequest(ProtocolCodes.LINK_SHARDS)).number("shards");
      if (shards > 0) {
        // The route of this topic lists all brokers, because every broker has the topic.
        SortedMap<String, String> brokers = nameServer.brokersOf(ProtocolCodes.TRANSACTION_TOPIC);
        if (brokers.size() < shards) {
          throw new BrokerException(
              ErrorCode.NOT_SERVING,
              "only %s of %s brokers have started".formatted(brokers.size(), shards),
              "");
        }
        return new SiteDirectory(brokers, null);
      }
      String broker =
          link.exchangeReports(nameServer, link.engine().reportFor(link.settings().site()))
              .broker();
      kept = true;
      return new SiteDirectory(new TreeMap<>(Map.of(broker, "")), nameServer);
    } finally {
      if (!kept) {
        nameServer.close();
      }
    }
  }
}
