/** Tests of the parts of the REST API that need no running server. */
@org.jspecify.annotations.NullMarked
package io.escrowmq.server.rest;
