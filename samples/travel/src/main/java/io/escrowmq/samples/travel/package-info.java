/**
 * A saga over four applications. This package has the commands and answers that they share. Start
 * with {@link io.escrowmq.samples.travel.agency.Agency}.
 */
@NullMarked
package io.escrowmq.samples.travel;

import org.jspecify.annotations.NullMarked;
