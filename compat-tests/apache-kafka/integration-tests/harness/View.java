package harness;

/**
 * Stands in for objects inside Kafka's servers, which tests mostly use to wait for a state. Each
 * public method answers the method of Kafka with the same name and number of parameters, from the
 * state of a node of ottla. If it returns a view, the test gets a proxy of the type it expects.
 */
interface View {}
