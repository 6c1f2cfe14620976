/**
 * A saga across four applications. This package contains the commands and replies that they share.
 * Start at {@link io.escrowmq.samples.travel.agency.Agency}.
 */
@NullMarked
package io.escrowmq.samples.travel;

import org.jspecify.annotations.NullMarked;
