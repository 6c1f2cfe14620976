/**
 * What every protocol over TCP needs and none has for itself: TLS with certificates that change,
 * limits on connections and their memory, few log lines about peers however many there are, and
 * options that are read with a good word about each mistake.
 *
 * <p>Start at {@link io.escrowmq.protocol.net.ProtocolOptions}, then accept connections with a
 * {@link io.escrowmq.protocol.net.TcpListener}.
 */
@NullMarked
package io.escrowmq.protocol.net;

import org.jspecify.annotations.NullMarked;
