/** The bank that receives the money. */
@NullMarked
package io.escrowmq.samples.rocketmqspringbank.credit;

import org.jspecify.annotations.NullMarked;
