"""walrus finds the models that were stored at another port. Usage: walrus_queries.py PORT PORT"""

import sys

from walrus import Database, IntegerField, Model, TextField


def model(port):
    class Item(Model):
        __database__ = Database("127.0.0.1", int(port))
        name = TextField(primary_key=True)
        colour = TextField(index=True)
        price = IntegerField(index=True)

    return Item


Stored, Item = map(model, sys.argv[1:])


def expect(condition, prices):
    actual = sorted(item.price for item in Item.query(condition))
    assert actual == list(prices), actual


for price in range(50):
    Stored.create(name=f"item{price}", colour=["red", "blue"][price % 2], price=price)
expect(Item.colour == "red", range(0, 50, 2))
expect(Item.colour != "red", range(1, 50, 2))
expect((Item.colour == "red") & (Item.price < 10), range(0, 10, 2))
expect((Item.price == 7) | (Item.price >= 48), [7, 48, 49])
Stored.load("item0").delete()
ordered = [item.price for item in Item.query(Item.colour == "red", order_by=Item.price.desc())]
assert ordered == list(range(48, 0, -2)), ordered
