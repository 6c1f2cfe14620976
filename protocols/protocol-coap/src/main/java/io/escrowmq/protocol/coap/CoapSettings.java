package io.escrowmq.protocol.coap;

import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.storage.StorageOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What an operator set for this protocol.
 *
 * @param dtls whether clients log in, which they do by the handshake of DTLS
 */
record CoapSettings(
    String bindAddress,
    String advertisedAddress,
    int port,
    boolean dtls,
    int peers,
    int observations) {

  /** What every key begins with, without the dot. */
  static final String PREFIX = "escrowmq.coap";

  /** No setting: says that the server asks who its clients are. */
  static final String WITH_USERS = "with-users";

  /** Longest body, either way. */
  static final int MOST_BODY_BYTES = 64 * 1024;

  private static final int PLAIN_PORT = 5683;
  private static final int DTLS_PORT = 5684;
  private static final int MOST = 1_000_000;

  private static final StorageOption ENABLED =
      StorageOption.onOff(
          ListenerRules.ENABLED,
          false,
          "Serves devices that speak CoAP: with DTLS where users log in; else without, and then only"
              + " this machine reaches the port, see `allow-insecure-bind`. With `cluster.shards`, only"
              + " the server that has the first shard listens.");
  private static final StorageOption PORT =
      new StorageOption(
          "port",
          "port",
          StorageOption.Kind.PORT,
          "",
          "5684 with DTLS, else 5683",
          "UDP port for CoAP; 0 picks a free one.");
  private static final StorageOption PEERS =
      StorageOption.number(
          "max-peers",
          10_000,
          "Most devices that have a session of DTLS, or a long answer under way.");
  private static final StorageOption OBSERVATIONS =
      StorageOption.number(
          "max-observations", 10_000, "Most observations, of all devices together.");

  /** All of them, in the order of the manual. */
  static final List<StorageOption> OPTIONS = List.of(ENABLED, PORT, PEERS, OBSERVATIONS);

  /**
   * The options of a listener. Datagrams are not passed on, so only the broker of devices has one.
   */
  static Map<String, String> at(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(plan.of(CoapProtocolProvider.ID));
    boolean wanted = Boolean.parseBoolean(options.get(ListenerRules.ENABLED));
    options.put(ListenerRules.ENABLED, Boolean.toString(wanted && place.broker() == 0));
    options.put(WITH_USERS, Boolean.toString(plan.asksWho()));
    if (place.anyPort()) {
      options.put(PORT.key(), "0");
    }
    return options;
  }

  static CoapSettings parse(ProtocolSettings settings, boolean dtls) {
    ProtocolOptions options = new ProtocolOptions(PREFIX, settings.options());
    options.refuseUnknown(
        Stream.concat(OPTIONS.stream().map(StorageOption::key), Stream.of(WITH_USERS)).toList());
    return new CoapSettings(
        settings.bindAddress(),
        settings.advertisedAddress(),
        options.number(PORT.key(), dtls ? DTLS_PORT : PLAIN_PORT, 0, 65_535),
        dtls,
        options.number(PEERS, 1, MOST),
        options.number(OBSERVATIONS, 1, MOST));
  }
}
