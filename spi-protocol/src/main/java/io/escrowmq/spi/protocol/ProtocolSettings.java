package io.escrowmq.spi.protocol;

import java.util.Map;

/**
 * The operator's settings for a protocol.
 *
 * @param bindAddress the host name or address to listen on
 * @param advertisedAddress the host name or address advertised to clients
 * @param options the settings under the protocol's prefix, in kebab-case and without the prefix
 */
public record ProtocolSettings(
    String bindAddress, String advertisedAddress, Map<String, String> options) {

  public ProtocolSettings {
    options = Map.copyOf(options);
  }
}
