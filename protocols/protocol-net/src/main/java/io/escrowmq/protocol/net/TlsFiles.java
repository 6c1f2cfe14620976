package io.escrowmq.protocol.net;

import java.time.Duration;

/**
 * The locations of a server's certificate and key.
 *
 * @param certificate the PEM file with the certificate chain
 * @param key the PEM file with the key, without a password
 * @param reloadInterval how often to check the files for changes
 */
public record TlsFiles(String certificate, String key, Duration reloadInterval) {}
