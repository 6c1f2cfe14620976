package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.wire.ClientLanguage;
import io.escrowmq.protocol.remoting.wire.ClientVersions;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.protocol.ClientSoftware;

/**
 * The identity and software that the client has reported.
 *
 * @param authenticated whether a known user has signed a request, or authentication is disabled
 */
record ClientProfile(
    String clientId,
    ClientLanguage clientLanguage,
    int version,
    HeaderEncoding encoding,
    boolean authenticated) {

  /** Returns the profile of a client that has not sent a request yet. */
  static ClientProfile unreported(boolean authenticated) {
    return new ClientProfile("", ClientLanguage.OTHER, 0, HeaderEncoding.JSON, authenticated);
  }

  /** Whether the command's header reports the same language, version and encoding. */
  boolean matches(RemotingCommand command) {
    return version == command.version()
        && encoding == command.encoding()
        && clientLanguage == command.language();
  }

  ClientProfile withHeaderOf(RemotingCommand command) {
    return new ClientProfile(
        clientId, command.language(), command.version(), command.encoding(), authenticated);
  }

  ClientProfile withClientId(String id) {
    return new ClientProfile(id, clientLanguage, version, encoding, authenticated);
  }

  ClientProfile asAuthenticated() {
    return new ClientProfile(clientId, clientLanguage, version, encoding, true);
  }

  /** Describes the client's software for operators. */
  String description() {
    boolean unreported = version == 0 && clientLanguage == ClientLanguage.OTHER;
    String language = unreported ? ClientSoftware.UNKNOWN : clientLanguage.name();
    return new ClientSoftware("RocketMQ remoting", language, ClientVersions.nameOf(version)).text();
  }
}
