package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.runtime.DeviceRandomness;
import io.escrowmq.protocol.mqtt.wire.MqttException;
import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.MqttVersion;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.protocol.net.ClientCertificates;
import io.escrowmq.spi.protocol.http.LoginPace;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.User;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Authenticates a client and applies the server's limits to its session parameters. Never blocks.
 * Thread-safe.
 *
 * @param maxExpirySeconds the maximum session expiry
 * @param certificateAsUser whether a client's certificate replaces its user name and password
 */
record MqttAuthenticator(
    Authority authority,
    LoginPace loginThrottle,
    DeviceRandomness random,
    long maxExpirySeconds,
    boolean certificateAsUser) {

  private static final int ASSIGNED_BYTES = 10;

  /**
   * Returns the parameters with which the client's session begins.
   *
   * @param certificate the client's certificate, which TLS has verified
   * @throws MqttException if the client is rejected
   */
  ConnectRequest admit(
      MqttPacket.Connect connect, InetSocketAddress from, Optional<X509Certificate> certificate) {
    Optional<Principal> user =
        certificate
            .filter(_ -> certificateAsUser && authority.enforced())
            .map(this::authenticate)
            .or(() -> authenticate(connect, from.getAddress()));
    Caller caller = new Caller(user, from.getAddress(), _ -> {});
    return new ConnectRequest(
        new ClientIdentity(caller, clientId(connect), from),
        connect.cleanStart(),
        Math.min(connect.connectProperties().expirySeconds(), maxExpirySeconds),
        Math.min(connect.connectProperties().receiveMaximum(), DeviceTopics.MAX_UNACKNOWLEDGED),
        connect.will());
  }

  private Principal authenticate(X509Certificate certificate) {
    return ClientCertificates.commonNameOf(certificate)
        .flatMap(name -> authority.principal(Principal.certificateLogin(name)))
        .orElseThrow(() ->
            new MqttException(
                ReasonCode.NOT_AUTHORIZED,
                "the certificate's common name is a disabled user or a super user, or the subject"
                    + " does not have one common name of "
                    + User.NAME_RULE));
  }

  private Optional<Principal> authenticate(MqttPacket.Connect connect, InetAddress from) {
    if (!authority.enforced()) {
      return Optional.empty();
    }
    String name = connect.user();
    if (name.isEmpty()) {
      throw new MqttException(
          ReasonCode.NOT_AUTHORIZED,
          "this server requires authentication: send a user name and a password");
    }
    if (loginThrottle.pause(from, name).isPositive()) {
      throw new MqttException(
          ReasonCode.CONNECTION_RATE_EXCEEDED,
          "too many logins of this user have failed; retry in a few seconds");
    }
    Optional<Principal> user = authority.principal(name).filter(it -> it.knows(connect.password()));
    if (user.isEmpty()) {
      loginThrottle.refused(from, name);
      throw new MqttException(
          ReasonCode.BAD_LOGIN, "the user does not exist, or the password is wrong");
    }
    loginThrottle.accepted(from, name);
    return user;
  }

  private String clientId(MqttPacket.Connect connect) {
    String id = connect.clientId();
    if (id.getBytes(UTF_8).length > ClientIdentity.MAX_ID_BYTES) {
      throw new MqttException(
          ReasonCode.CLIENT_ID_INVALID,
          "a client id must not be longer than " + ClientIdentity.MAX_ID_BYTES + " bytes");
    }
    if (id.isEmpty() && connect.version() == MqttVersion.V3_1_1 && !connect.cleanStart()) {
      throw new MqttException(
          ReasonCode.CLIENT_ID_INVALID, "a client id is required for a persistent session");
    }
    return id.isEmpty() ? "emq" + HexFormat.of().formatHex(random.bytes(ASSIGNED_BYTES)) : id;
  }
}
