/**
 * Tests every common configuration of databases and transaction managers. Each must either give the
 * transactional guarantees or be refused. Start at {@link io.escrowmq.setups.Setup}, which has the
 * rule.
 */
@NullMarked
package io.escrowmq.setups;

import org.jspecify.annotations.NullMarked;
