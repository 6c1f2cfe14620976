/** The REST routes for rewinds and refused copies. Start at {@code RecoveryController}. */
@NullMarked
package io.escrowmq.server.rest.recovery;

import org.jspecify.annotations.NullMarked;
