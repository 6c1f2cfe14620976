/**
 * The code that the two services share: their message ({@link
 * io.escrowmq.samples.bank.contract.Transfer}), their connection settings, and the account table.
 */
@NullMarked
package io.escrowmq.samples.bank.contract;

import org.jspecify.annotations.NullMarked;
