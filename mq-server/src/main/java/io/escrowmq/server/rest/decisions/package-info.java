/**
 * Manual decisions on several transactions at once: first a preview with counts, then a decision on
 * exactly the previewed transactions. Start at {@link
 * io.escrowmq.server.rest.decisions.DecisionsController}.
 */
@NullMarked
package io.escrowmq.server.rest.decisions;

import org.jspecify.annotations.NullMarked;
