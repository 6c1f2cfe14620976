package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.ClientConnection;

/** Identifies one client on one connection. */
record ClientEndpoint(ClientConnection connection, String clientId) {}
