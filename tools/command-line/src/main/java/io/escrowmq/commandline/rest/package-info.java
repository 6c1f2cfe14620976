/**
 * The client of a server's REST API: connection options, paging, polling and downloads. Start at
 * {@link io.escrowmq.commandline.rest.AdminApiClient}.
 */
@NullMarked
package io.escrowmq.commandline.rest;

import org.jspecify.annotations.NullMarked;
