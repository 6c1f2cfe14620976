package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.device.topics.DeviceRandomness;
import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.Peer;
import io.escrowmq.protocol.mqtt.wire.Packet;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.protocol.mqtt.wire.Version;
import io.escrowmq.protocol.mqtt.wire.Violation;
import io.escrowmq.spi.protocol.http.LoginPace;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Authenticates a client and applies the server's limits to its session parameters. Never blocks. Thread-safe.
 * @param mostExpirySeconds the maximum session expiry
 */
record Admission(
    Authority authority, LoginPace pace, DeviceRandomness random, long mostExpirySeconds) {

  private static final int ASSIGNED_BYTES = 10;

  /**
   * Returns the parameters with which the client's session begins.
   * @throws Violation if the client is rejected
   */
  Hello admit(Packet.Connect connect, InetSocketAddress from) {
    Caller caller = new Caller(user(connect, from.getAddress()), from.getAddress(), _ -> {});
    return new Hello(
        new Peer(caller, clientId(connect), from),
        connect.cleanStart(),
        Math.min(connect.terms().expirySeconds(), mostExpirySeconds),
        Math.min(connect.terms().window(), DeviceTopics.MOST_UNACKNOWLEDGED),
        connect.will());
  }

  private Optional<Principal> user(Packet.Connect connect, InetAddress from) {
    if (!authority.enforced()) {
      return Optional.empty();
    }
    String name = connect.user();
    if (name.isEmpty()) {
      throw new Violation(
          Reason.NOT_AUTHORIZED, "this server requires authentication: send a user name and a password");
    }
    if (pace.pause(from, name).isPositive()) {
      throw new Violation(
          Reason.CONNECTION_RATE_EXCEEDED,
          "too many logins of this user have failed; retry in a few seconds");
    }
    Optional<Principal> user = authority.principal(name).filter(it -> it.knows(connect.password()));
    if (user.isEmpty()) {
      pace.refused(from, name);
      throw new Violation(
          Reason.BAD_LOGIN, "the user does not exist, or the password is wrong");
    }
    pace.accepted(from, name);
    return user;
  }

  private String clientId(Packet.Connect connect) {
    String id = connect.clientId();
    if (id.getBytes(UTF_8).length > Peer.MOST_ID_BYTES) {
      throw new Violation(
          Reason.CLIENT_ID_INVALID, "a client id has at most " + Peer.MOST_ID_BYTES + " bytes");
    }
    if (id.isEmpty() && connect.version() == Version.V3_1_1 && !connect.cleanStart()) {
      throw new Violation(
          Reason.CLIENT_ID_INVALID, "a session that outlives its connection needs a client id");
    }
    return id.isEmpty() ? "emq" + HexFormat.of().formatHex(random.bytes(ASSIGNED_BYTES)) : id;
  }
}
