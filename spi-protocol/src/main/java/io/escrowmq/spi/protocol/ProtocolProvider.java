package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.StorageOption;
import java.util.List;
import java.util.Map;

/** A wire protocol, discovered through {@link java.util.ServiceLoader}. Stateless. */
public interface ProtocolProvider {

  /**
   * Returns the short name, which is also the prefix of the protocol's settings, for example {@code
   * remoting}.
   */
  String id();

  /**
   * Whether the protocol identifies the caller of each call with {@link BrokerServices#as}. If so,
   * and authentication is enabled, the services in the protocol's context reject unidentified
   * callers, so no request can bypass the permission checks. Otherwise the protocol gets unchecked
   * services and must check every permission itself.
   */
  default boolean namesCallers() {
    return false;
  }

  /**
   * Whether clients of this protocol identify brokers and messages by address, as clients of
   * RocketMQ's remoting protocol do. If so, the address that the protocol advertises becomes the
   * broker's own {@link BrokerIdentity#address}, unless the remoting protocol listens. Otherwise
   * the address applies only to this protocol's clients; see {@link
   * BrokerIdentity#address(String)}.
   */
  default boolean namesBrokersByAddress() {
    return true;
  }

  /**
   * Returns the protocol's own settings, which operators write as {@code escrowmq.ID.setting}. The
   * setting {@code enabled} is added automatically. The server inspects the files configured as
   * {@code tls-certificate} and {@code tls-key}, and reports when a certificate expires.
   */
  default List<StorageOption> options() {
    return List.of();
  }

  /** Returns the keys of the options that are ports. */
  default List<String> ports() {
    return options().stream()
        .filter(option -> option.kind() == StorageOption.Kind.PORT)
        .map(StorageOption::key)
        .toList();
  }

  /**
   * Returns the rules for how listeners differ when a server appears as several brokers, and for
   * options derived from other settings. By default all listeners have the same options and their
   * own ports.
   */
  default ListenerRules listeners() {
    return new DefaultListenerRules(this);
  }

  /**
   * Whether the listeners are safe to expose to a network: either clients must use encryption, or
   * interception and tampering cause no harm. Unprotected listeners are restricted to this machine
   * unless the operator accepts the risk.
   *
   * @param options the options as passed to {@link #start}
   */
  default boolean isProtected(Map<String, String> options) {
    return false;
  }

  /**
   * Binds the listeners and starts serving.
   *
   * @throws BrokerException with {@link ErrorCode#ADDRESS_IN_USE} if a port is in use
   */
  ProtocolServer start(ProtocolSettings settings, ProtocolContext context);
}
