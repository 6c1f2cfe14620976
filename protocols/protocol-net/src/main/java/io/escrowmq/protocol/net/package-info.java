/**
 * Code that the TCP protocols share: TLS with reloadable certificates, limits on connections and
 * their memory, rate-limited logging of peer faults, and option parsing with errors that name the
 * setting.
 *
 * <p>Start at {@link io.escrowmq.protocol.net.ProtocolOptions}, then accept connections with a
 * {@link io.escrowmq.protocol.net.TcpListener}.
 */
@NullMarked
package io.escrowmq.protocol.net;

import org.jspecify.annotations.NullMarked;
