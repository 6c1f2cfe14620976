/**
 * What this machine tells about itself and about a server on it, without asking the server: its
 * disk, ports and certificates, and the files that an installation or a running server left.
 */
@NullMarked
package io.escrowmq.commandline.machine;

import org.jspecify.annotations.NullMarked;
