/**
 * The certificates that this server presents on its ports. They are reloaded where the web server
 * does not do that itself, and reported before they expire. Start at {@code CertificateWatcher}.
 */
@NullMarked
package io.escrowmq.server.tls;

import org.jspecify.annotations.NullMarked;
