/**
 * Writes the description of the REST API from its controllers, and compares it with the released
 * one.
 */
package io.escrowmq.server.rest.openapi;
