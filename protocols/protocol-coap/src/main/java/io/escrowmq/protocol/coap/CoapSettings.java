package io.escrowmq.protocol.coap;

import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.storage.StorageOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The operator's settings for CoAP.
 *
 * @param dtls whether clients authenticate, which they do in the DTLS handshake
 */
record CoapSettings(
    String bindAddress,
    String advertisedAddress,
    int port,
    boolean dtls,
    int peers,
    int observations,
    int observationsPerUser) {

  /** The prefix of every key, without the trailing dot. */
  static final String PREFIX = "escrowmq.coap";

  /** An internal option, not a setting: indicates that the server requires authentication. */
  static final String WITH_USERS = "with-users";

  /** The maximum size of a request or response body. */
  static final int MAX_BODY_BYTES = 64 * 1024;

  private static final int PLAIN_PORT = 5683;
  private static final int DTLS_PORT = 5684;
  private static final int MAX_COUNT = 1_000_000;

  private static final StorageOption ENABLED =
      StorageOption.onOff(
          ListenerRules.ENABLED,
          false,
          "Serves CoAP devices: with DTLS if authentication is on; otherwise without DTLS,"
              + " and then the port is reachable only from this machine, see"
              + " `allow-insecure-bind`. With `cluster.shards`, only the server that has the"
              + " first shard listens.");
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
          "Maximum number of devices with a DTLS session or a block-wise response in"
              + " progress.");
  private static final StorageOption OBSERVATIONS =
      StorageOption.number(
          "max-observations", 10_000, "Maximum number of observations, across all devices.");

  private static final StorageOption OBSERVATIONS_PER_USER =
      new StorageOption(
          "max-observations-per-user",
          "max-observations-per-user",
          StorageOption.Kind.NUMBER,
          "",
          "three quarters of `max-observations`",
          "Maximum number of observations of one user; does not apply without authentication.");

  /** All options, in the order of the manual. */
  static final List<StorageOption> OPTIONS =
      List.of(ENABLED, PORT, PEERS, OBSERVATIONS, OBSERVATIONS_PER_USER);

  /**
   * Returns the options of a listener. Only the first broker, which owns the device sessions,
   * listens for CoAP, because other servers do not relay datagrams.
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
    int observations = options.number(OBSERVATIONS, 1, MAX_COUNT);
    return new CoapSettings(
        settings.bindAddress(),
        settings.advertisedAddress(),
        options.number(PORT.key(), dtls ? DTLS_PORT : PLAIN_PORT, 0, 65_535),
        dtls,
        options.number(PEERS, 1, MAX_COUNT),
        observations,
        options.number(
            OBSERVATIONS_PER_USER.key(), Math.max(1, observations * 3 / 4), 1, MAX_COUNT));
  }

  DeviceQuota observationQuota() {
    return new DeviceQuota(
        new DeviceQuota.Limit(PREFIX + "." + OBSERVATIONS.key(), observations),
        new DeviceQuota.Limit(PREFIX + "." + OBSERVATIONS_PER_USER.key(), observationsPerUser));
  }
}
