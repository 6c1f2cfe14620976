/**
 * Inspection of this machine and a local server without contacting the server: disk, ports,
 * certificates, and the files left by an installation or a running server.
 */
@NullMarked
package io.escrowmq.commandline.machine;

import org.jspecify.annotations.NullMarked;
