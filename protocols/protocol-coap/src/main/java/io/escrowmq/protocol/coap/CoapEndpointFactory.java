package io.escrowmq.protocol.coap;

import io.escrowmq.spi.protocol.security.Authority;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.eclipse.californium.core.config.CoapConfig;
import org.eclipse.californium.core.network.CoapEndpoint;
import org.eclipse.californium.elements.config.Configuration;
import org.eclipse.californium.elements.config.UdpConfig;
import org.eclipse.californium.scandium.DTLSConnector;
import org.eclipse.californium.scandium.config.DtlsConfig;
import org.eclipse.californium.scandium.config.DtlsConnectorConfig;
import org.eclipse.californium.scandium.dtls.cipher.CipherSuite;

/** Configures Californium without the settings file that it would write by default. Stateless. */
final class CoapEndpointFactory {

  /**
   * The timeout of a block-wise transfer. It exceeds the time for which a client retransmits a
   * block.
   */
  static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(100);

  /**
   * The size of a block in block-wise transfers. A block and its options fit into the usual path
   * MTU of 1,280 bytes.
   */
  private static final int BLOCK_BYTES = 512;

  private static final int DATAGRAM_BYTES = 8 * 1024;
  private static final int MAX_UNSENT_DATAGRAMS = 10_000;

  private CoapEndpointFactory() {}

  static Configuration configuration(CoapSettings settings) {
    return new Configuration(CoapConfig.DEFINITIONS, UdpConfig.DEFINITIONS, DtlsConfig.DEFINITIONS)
        .set(CoapConfig.MAX_ACTIVE_PEERS, settings.peers())
        .set(CoapConfig.MAX_RESOURCE_BODY_SIZE, CoapSettings.MAX_BODY_BYTES)
        .set(CoapConfig.PREFERRED_BLOCK_SIZE, BLOCK_BYTES)
        .set(CoapConfig.MAX_MESSAGE_SIZE, BLOCK_BYTES)
        .set(CoapConfig.BLOCKWISE_STATUS_LIFETIME, TRANSFER_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        // Deduplicates the last 64 requests of each peer, instead of all requests of the last four
        // minutes.
        .set(CoapConfig.DEDUPLICATOR, CoapConfig.DEDUPLICATOR_PEERS_MARK_AND_SWEEP)
        .set(UdpConfig.UDP_DATAGRAM_SIZE, DATAGRAM_BYTES)
        .set(UdpConfig.UDP_CONNECTOR_OUT_CAPACITY, MAX_UNSENT_DATAGRAMS)
        .set(UdpConfig.UDP_RECEIVER_THREAD_COUNT, 1)
        .set(UdpConfig.UDP_SENDER_THREAD_COUNT, 1)
        .set(DtlsConfig.DTLS_ROLE, DtlsConfig.DtlsRole.SERVER_ONLY)
        .set(DtlsConfig.DTLS_MAX_CONNECTIONS, settings.peers())
        .set(DtlsConfig.DTLS_RECEIVER_THREAD_COUNT, 1)
        // DTLS session resumption is disabled, because a resumed session would not prove that the
        // client knows the current secret.
        .set(DtlsConfig.DTLS_SERVER_USE_SESSION_ID, false)
        .setAsList(
            DtlsConfig.DTLS_CIPHER_SUITES,
            CipherSuite.TLS_ECDHE_PSK_WITH_AES_128_GCM_SHA256,
            CipherSuite.TLS_ECDHE_PSK_WITH_AES_128_CCM_8_SHA256,
            CipherSuite.TLS_PSK_WITH_AES_128_GCM_SHA256,
            CipherSuite.TLS_PSK_WITH_AES_128_CCM,
            CipherSuite.TLS_PSK_WITH_AES_128_CCM_8);
  }

  static CoapEndpoint of(CoapSettings settings, Configuration configuration, Authority authority) {
    InetSocketAddress address = new InetSocketAddress(settings.bindAddress(), settings.port());
    CoapEndpoint.Builder endpoint = CoapEndpoint.builder().setConfiguration(configuration);
    if (!settings.dtls()) {
      return endpoint.setInetSocketAddress(address).build();
    }
    UserPskStore keys = new UserPskStore(authority);
    DtlsConnectorConfig dtls =
        DtlsConnectorConfig.builder(configuration)
            .setAddress(address)
            .setAdvancedPskStore(keys)
            .setApplicationLevelInfoSupplier(keys)
            .build();
    return endpoint.setConnector(new DTLSConnector(dtls)).build();
  }
}
