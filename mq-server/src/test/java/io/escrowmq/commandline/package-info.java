/** Tests of the command line client. */
@NullMarked
package io.escrowmq.commandline;

import org.jspecify.annotations.NullMarked;
