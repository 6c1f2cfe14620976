/** The REST routes for the quotas of users and topics; see {@link QuotaController}. */
@NullMarked
package io.escrowmq.server.rest.quotas;

import org.jspecify.annotations.NullMarked;
