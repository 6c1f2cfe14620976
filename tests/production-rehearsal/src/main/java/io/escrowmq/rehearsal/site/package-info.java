/**
 * The production guide's machines, each as a directory and a loopback address, installed with the
 * guide's own code blocks. Start at {@link io.escrowmq.rehearsal.site.Site}.
 */
@NullMarked
package io.escrowmq.rehearsal.site;

import org.jspecify.annotations.NullMarked;
