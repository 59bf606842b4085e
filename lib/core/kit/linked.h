/*
 * linked: intrusive doubly linked lists. An item has one struct linked_node for each list that it can be in.
 *
 * A list grows at the front, and an item can leave it without a reference to the list. A queue grows at the end. Both are
 * empty when zeroed, allocate nothing, and must not move in memory while they have items.
 */
#ifndef KIT_LINKED_H
#define KIT_LINKED_H

#include <stddef.h>

struct linked_node {
	struct linked_node *next;
	struct linked_node **referrer;  /* the pointer that points to this node */
};

struct linked_list {
	struct linked_node *first;
};

struct linked_queue {
	struct linked_node *first;
	struct linked_node **end;       /* the `next` of the last node, if there is one */
};

/* These work on a list and on a queue. `field` names the item's node. An item is nullptr past the end. */
#define LINKED_FIRST(list, type, field) ((type *)linked_item((list)->first, offsetof(type, field)))
#define LINKED_NEXT(item, field) ((typeof(item))linked_item((item)->field.next, offsetof(typeof(*(item)), field)))

/* The body must not remove the item. */
#define LINKED_EACH(item, list, field) \
	for ((item) = LINKED_FIRST(list, typeof(*(item)), field); (item); (item) = LINKED_NEXT(item, field))

static inline void *linked_item(struct linked_node *node, size_t offset)
{
	return node ? (char *)node - offset : nullptr;
}

static inline void linked_list_prepend(struct linked_list *list, struct linked_node *node)
{
	*node = (struct linked_node){ .next = list->first, .referrer = &list->first };
	if (node->next)
		node->next->referrer = &node->next;
	list->first = node;
}

static inline void linked_list_remove(struct linked_node *node)
{
	if (node->next)
		node->next->referrer = node->referrer;
	*node->referrer = node->next;
}

static inline void linked_queue_append(struct linked_queue *queue, struct linked_node *node)
{
	*node = (struct linked_node){ .referrer = queue->first ? queue->end : &queue->first };
	*node->referrer = node;
	queue->end = &node->next;
}

static inline void linked_queue_remove(struct linked_queue *queue, struct linked_node *node)
{
	if (!node->next)
		queue->end = node->referrer;
	linked_list_remove(node);
}

#endif
