package io.escrowmq.protocol.coap;

import io.escrowmq.protocol.net.SecondaryProtocolProvider;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import java.util.List;
import java.util.Map;

/** Provides the CoAP protocol. The settings are described in {@link CoapSettings}. Thread-safe. */
public final class CoapProtocolProvider extends SecondaryProtocolProvider {

  /** The name of the protocol, and the role of its listener. */
  static final String ID = "coap";

  /** For {@link java.util.ServiceLoader}. */
  public CoapProtocolProvider() {
    super(ID, CoapSettings.OPTIONS, CoapSettings::at);
  }

  /**
   * Returns no ports, because a UDP port does not conflict with the TCP port of the same number.
   */
  @Override
  public List<String> ports() {
    return List.of();
  }

  @Override
  public boolean isProtected(Map<String, String> options) {
    return Boolean.parseBoolean(options.get(CoapSettings.WITH_USERS));
  }

  @Override
  public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
    if (context.devices().here().isEmpty()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "CoAP is served by the first broker only, and this is not the first broker",
          "Set " + CoapSettings.PREFIX + ".enabled=false for this broker.");
    }
    return CoapListener.start(
        CoapSettings.parse(settings, context.services().authority().enforced()), context);
  }
}
