/**
 * Messages, holds and queue heads as rows: their columns, the bulk statements that send them, and
 * the exact reconstruction of a stored message. Start at {@code MessageRow}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.rows;

import org.jspecify.annotations.NullMarked;
