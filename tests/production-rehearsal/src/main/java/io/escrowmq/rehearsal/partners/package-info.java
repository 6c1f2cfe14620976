/**
 * Three banks in Python, Node.js and Spring that pay each other and share sagas. Start with {@code
 * PartnerNetwork}; {@code OrderLedger} has the recount.
 */
@NullMarked
package io.escrowmq.rehearsal.partners;

import org.jspecify.annotations.NullMarked;
