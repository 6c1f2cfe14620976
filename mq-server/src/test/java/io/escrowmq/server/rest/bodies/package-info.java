/** Tests of how bodies are shown. */
package io.escrowmq.server.rest.bodies;
