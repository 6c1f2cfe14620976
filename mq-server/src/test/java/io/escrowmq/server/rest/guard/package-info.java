/** Tests of what a request passes before a controller sees it. */
package io.escrowmq.server.rest.guard;
