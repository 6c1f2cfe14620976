/**
 * Files and values as people write them, and who may read the files.
 *
 * <p>Start at {@link io.escrowmq.server.files.PlainText}, through which every file of an operator
 * is read; {@link io.escrowmq.server.files.DurationText} and {@link
 * io.escrowmq.server.files.SizeText} read values, {@link io.escrowmq.server.files.OwnerOnly} keeps
 * what the server writes from other accounts.
 */
@NullMarked
package io.escrowmq.server.files;

import org.jspecify.annotations.NullMarked;
