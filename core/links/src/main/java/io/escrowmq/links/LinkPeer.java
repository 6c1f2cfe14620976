package io.escrowmq.links;

import io.escrowmq.spi.protocol.access.LinkPermissions;

/**
 * The other site of a request, with its address for diagnostics and its permissions on this broker.
 */
record LinkPeer(String site, String address, LinkPermissions permissions) {}
