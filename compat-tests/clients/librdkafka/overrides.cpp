// Leaves out the part of librdkafka's tests that needs Java, and removes seven races.
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <openssl/ssl.h>
#include <rdkafka.h>
#include <string>
#include <unistd.h>
#include <vector>

// After a failure the runner can abort. A buffer would then lose the table of results.
static const int line_buffered = setvbuf(stdout, nullptr, _IOLBF, 0);

// 0098 runs each test twice: with a producer in Java, and with librdkafka's. Only the second run is
// kept, so that no JDK is needed.
#define main_0098_consumer_txn with_both_producers
#include "0098-consumer-txn.cpp"
#undef main_0098_consumer_txn

extern "C" int main_0098_consumer_txn(int, char **) {
  do_test_consumer_txn_test(false);
  return 0;
}

// In this part of 0081, static members get a session timeout of 5 seconds, and the test sleeps 6
// seconds before it deletes their groups. But test_create_consumer replaces that timeout with 6
// seconds, so the deletion races with the end of the sessions. This restores the extra second.
static thread_local bool waits_for_sessions = false;
extern "C" unsigned __real_sleep(unsigned);
extern "C" unsigned __wrap_sleep(unsigned seconds) {
  return __real_sleep(waits_for_sessions && seconds == 6 ? 7 : seconds);
}

// This part of 0045 changes its subscription and unsubscribes at once. If the new assignment arrives
// between these calls, librdkafka 2.15.1 applies it after the unsubscribe, and leaves the group in
// the state `steady`, from which it never rejoins. So the test first waits for that assignment.
static thread_local bool waits_before_unsubscribe = false;
static thread_local rd_kafka_topic_partition_list_t *subscribed = nullptr;
extern "C" {
void test_consumer_wait_assignment_topic_partition_list0(
    const char *, int, rd_kafka_t *, uint8_t polls, const rd_kafka_topic_partition_list_t *, int);

rd_kafka_resp_err_t __real_rd_kafka_subscribe(rd_kafka_t *, const rd_kafka_topic_partition_list_t *);
rd_kafka_resp_err_t __wrap_rd_kafka_subscribe(rd_kafka_t *consumer,
                                              const rd_kafka_topic_partition_list_t *topics) {
  if (waits_before_unsubscribe) {
    const int last_partition = 3;
    if (subscribed != nullptr) rd_kafka_topic_partition_list_destroy(subscribed);
    subscribed = rd_kafka_topic_partition_list_new(0);
    for (int i = 0; i < topics->cnt; i++) {
      rd_kafka_topic_partition_list_add_range(subscribed, topics->elems[i].topic, 0, last_partition);
    }
  }
  return __real_rd_kafka_subscribe(consumer, topics);
}

rd_kafka_resp_err_t __real_rd_kafka_unsubscribe(rd_kafka_t *);
rd_kafka_resp_err_t __wrap_rd_kafka_unsubscribe(rd_kafka_t *consumer) {
  if (waits_before_unsubscribe) {
    test_consumer_wait_assignment_topic_partition_list0(__func__, __LINE__, consumer, true,
                                                        subscribed, 30000);
  }
  return __real_rd_kafka_unsubscribe(consumer);
}
}

// This part of 0113 closes every second consumer, and only deletes the others. Each one that closes
// leaves the group, so the next one can get new partitions just before it is deleted. librdkafka
// 2.15.1 then discards the pending rebalance callback, but waits for it forever in the state
// `wait-assign-call`, with any broker. So if the consumers have that callback, all of them close.
static thread_local bool closes_before_destroy = false;
extern "C" void __real_rd_kafka_destroy_flags(rd_kafka_t *, int);
extern "C" void __wrap_rd_kafka_destroy_flags(rd_kafka_t *client, int flags) {
  if (closes_before_destroy) flags &= ~RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE;
  __real_rd_kafka_destroy_flags(client, flags);
}

// OMITTED_SUBTESTS lists the functions that are not in the sample, separated by commas.
static bool is_omitted(const std::string &function) {
  const char *list = getenv("OMITTED_SUBTESTS");
  if (list == nullptr) return false;
  return ("," + std::string(list) + ",").find("," + function + ",") != std::string::npos;
}

// Notes when the parts above run. The linker replaces test_sub_start with this function.
extern "C" int __real_test_sub_start(const char *, int, int, const char *, ...);
extern "C" int __wrap_test_sub_start(const char *function, int line, int is_quick,
                                     const char *format, ...) {
  if (is_omitted(function)) return 0;
  waits_for_sessions = strcmp(function, "do_test_DescribeConsumerGroups") == 0;
  waits_before_unsubscribe = strcmp(function, "do_test_subscribe_many_updates") == 0;
  char text[256];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof(text), format, arguments);
  va_end(arguments);
  closes_before_destroy = strcmp(function, "u_multiple_subscription_changes") == 0 &&
                          strstr(text, "use_rebalance_cb: 1") != nullptr;
  return __real_test_sub_start(function, line, is_quick, "%s", text);
}

// 0115 expects that produce() accepts two records for a forbidden topic, because the producer does
// not know the topic yet. On a busy machine, the Metadata response can arrive during the first call.
// So that response takes a moment, as on a real network.
extern "C" int __real_rd_kafka_topic_metadata_update2(void *, const rd_kafka_metadata_topic *, void *);
extern "C" int __wrap_rd_kafka_topic_metadata_update2(void *broker,
                                                      const rd_kafka_metadata_topic *topic,
                                                      void *details) {
  bool is_forbidden = topic->err == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
  if (is_forbidden && topic->topic != nullptr && strstr(topic->topic, "_0115-")) usleep(200000);
  return __real_rd_kafka_topic_metadata_update2(broker, topic, details);
}

// 0118 assumes that its second consumer loses partitions only when it closes. With the consumer
// protocol, that holds only if the first consumer joins first, but both subscribe at the same time.
extern "C" void __real_test_consumer_subscribe(rd_kafka_t *, const char *);
extern "C" void __wrap_test_consumer_subscribe(rd_kafka_t *consumer, const char *topic) {
  __real_test_consumer_subscribe(consumer, topic);
  for (bool waits = strstr(topic, "0118") != nullptr; waits; usleep(10000)) {
    rd_kafka_consumer_group_metadata_t *group = rd_kafka_consumer_group_metadata(consumer);
    waits = rd_kafka_consumer_group_metadata_generation_id(group) <= 0;
    rd_kafka_consumer_group_metadata_destroy(group);
  }
}

// 0033 deletes its topics with a consumer that has allow.auto.create.topics. If that consumer
// refreshes its metadata before it is destroyed, it creates them again, and a pattern of the next
// round matches them. So another client deletes them once the consumer is gone.
static thread_local std::vector<std::string> topics_to_delete;
extern "C" void __real_test_delete_topic(rd_kafka_t *, const char *);
extern "C" void __wrap_test_delete_topic(rd_kafka_t *client, const char *topic) {
  if (strstr(topic, "rdkafkatest_regex_subscribe_") != nullptr) topics_to_delete.push_back(topic);
  else __real_test_delete_topic(client, topic);
}

extern "C" void __real_rd_kafka_destroy(rd_kafka_t *);
extern "C" void __wrap_rd_kafka_destroy(rd_kafka_t *client) {
  __real_rd_kafka_destroy(client);
  // Each deletion destroys its own client, which must find an empty list here.
  std::vector<std::string> topics;
  topics.swap(topics_to_delete);
  for (const std::string &topic : topics) __real_test_delete_topic(nullptr, topic.c_str());
}

// If the broker's certificate arrives during the first call of SSL_connect, librdkafka reports a
// failed handshake with another error code than 0097 expects. That happens only if both share a
// busy machine. So the first call reads nothing, as on a real network.
extern "C" int __real_SSL_connect(SSL *);
extern "C" int __wrap_SSL_connect(SSL *ssl) {
  BIO *socket = SSL_get_rbio(ssl);
  BIO_up_ref(socket);
  SSL_set0_rbio(ssl, BIO_new(BIO_s_mem()));
  int result = __real_SSL_connect(ssl);
  SSL_set0_rbio(ssl, socket);
  BIO_set_retry_read(socket);
  return result;
}
