/** Tests of the overview's calculations that need no server. */
package io.escrowmq.server.overview;
