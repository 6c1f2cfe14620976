package io.escrowmq.spi.protocol.testkit;

/** A user name and the secret with which the user logs in. */
public record Login(String user, String secret) {}
