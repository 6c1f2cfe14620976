/**
 * Carries calls to the shards of other servers, over one multiplexed connection to each shard's
 * HTTP port ({@code docs/internals/formats/http-relay.md}). Start at {@link
 * io.escrowmq.protocol.http.relay.RelayClient} and {@link
 * io.escrowmq.protocol.http.relay.RelayServer}.
 */
@NullMarked
package io.escrowmq.protocol.http.relay;

import org.jspecify.annotations.NullMarked;
