package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.ClientCertificates;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.storage.StorageOption;
import java.util.List;
import java.util.Optional;

/**
 * The settings that determine a client's identity and address.
 *
 * @param certificates present if the port asks clients for certificates
 * @param certificateAsUser whether a certificate's common name replaces user name and password
 * @param proxies the addresses of the load balancers that use the PROXY protocol
 */
record ClientAccessSettings(
    Optional<ClientCertificates> certificates,
    boolean certificateAsUser,
    List<AddressRange> proxies) {

  static final StorageOption AUTHORITIES =
      StorageOption.path(
          "tls-client-authorities",
          "PEM file of the certificate authorities that sign devices' certificates. If it is set,"
              + " the port asks each client for a certificate.");
  static final StorageOption CERTIFICATE_REQUIRED =
      StorageOption.onOff(
          "tls-client-certificate-required",
          false,
          "Refuses clients without a certificate. Otherwise they log in with a password.");
  static final StorageOption CERTIFICATE_AS_USER =
      StorageOption.onOff(
          "tls-client-certificate-as-user",
          true,
          "The common name of a client's certificate is its user name, and the user name and"
              + " password of its CONNECT are not read. Otherwise the client needs a password too.");
  static final StorageOption PROXIES =
      StorageOption.text(
          "proxy-protocol-from",
          "",
          "Comma-separated addresses or ranges of load balancers, such as `10.0.0.0/24`. Their"
              + " connections must begin with a header of the PROXY protocol, version 1 or 2.");

  static ClientAccessSettings parse(ProtocolOptions options, PortSettings port) {
    String authorities = options.text(AUTHORITIES.key(), "");
    boolean required = options.flag(CERTIFICATE_REQUIRED);
    if (required && authorities.isEmpty()) {
      throw needs(CERTIFICATE_REQUIRED, AUTHORITIES.key() + " to a PEM file");
    }
    if (!authorities.isEmpty() && port.certificate().isEmpty()) {
      throw needs(AUTHORITIES, "tls-certificate and tls-key, and do not set tls=off");
    }
    if (required && port.plain()) {
      throw needs(CERTIFICATE_REQUIRED, "tls=enforced, or clients could connect without TLS");
    }
    return new ClientAccessSettings(
        authorities.isEmpty()
            ? Optional.empty()
            : Optional.of(new ClientCertificates(authorities, required)),
        options.flag(CERTIFICATE_AS_USER),
        options.list(PROXIES.key()).stream()
            .map(text ->
                AddressRange.parse(text)
                    .orElseThrow(() ->
                        options.invalidValue(
                            PROXIES.key(), "a list of addresses or ranges, such as 10.0.0.0/24")))
            .toList());
  }

  private static BrokerException needs(StorageOption option, String other) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER,
        "the setting " + MqttSettings.PREFIX + "." + option.key() + " cannot take effect",
        "Also set " + MqttSettings.PREFIX + "." + other);
  }
}
