"""Classes with all kinds of members, and instances of those derived from Python's own."""
import abc
import collections

heirs = []


class Shape(abc.ABC):
    made = []

    def __init__(self, name):
        self.name, self.__secret = name, 1
        Shape.made.append(self)

    def __init_subclass__(cls):
        heirs.append(cls.__name__)

    @property
    def title(self):
        return self.name.upper() * self.__secret

    @title.setter
    def title(self, value):
        self.name = value.lower()

    @staticmethod
    def twice(value):
        return 2 * value

    @classmethod
    def called(cls):
        return cls.__name__

    @abc.abstractmethod
    def area(self):
        return 1


class Square(Shape):
    def __init__(self, name, side):
        super().__init__(name)
        self.sides = {"side": side}

    def area(self):
        return super().area() + self.sides["side"] ** 2

    def __eq__(self, other):
        return self.sides == other.sides

    def __hash__(self):
        return hash(self.sides["side"])


class Single:
    one = None

    def __new__(cls):
        cls.one = cls.one or super().__new__(cls)
        return cls.one

    def __getattr__(self, name):
        return name

    def __setattr__(self, name, value):
        raise AttributeError(name)


class Words(dict):
    def __setitem__(self, key, value):
        raise TypeError("fixed")


class Stack(list):
    pass


class Metres(int):
    pass


class Trouble(OSError):
    def __init__(self, code, more):
        super().__init__(code, "why")
        self.more = more


class Place(collections.namedtuple("Point", ("x", "y"))):
    def far(self):
        return self.x + self.y


def class_in_a_function(size):
    class Local(Square):
        double = size * 2
        both = [double, len("ab")]
        del double

        def area(self):
            return super().area() + size
    return Local


square = Square("first", 3)
by_square = {"before": 0, square: "it", (1, square): "pair", "after": 1}
square.sets = [{square}, frozenset([square]), (frozenset([square, 2]),)]
deep = [frozenset([Square("a", 4), Square("b", 5)]), ((frozenset([square]),), {Square("c", 6): {
    Square("d", 7): {Square("e", 8), Square("f", 9)}}})]
single, words, stack, metres = Single(), Words(short=1), Stack([1]), Metres(5)
stack.name, push, area = "named", stack.append, square.area
trouble, plain, place = Trouble(5, [1]), KeyError("k", 2), Place(1, 2)


def check():
    print(square.area(), square.title, square.twice(4), square.called(), heirs, area())
    square.title = "NEW"
    print(square.name, Shape.made[0] is square, area.__self__ is square, Square.area.__qualname__)
    other = Square("other", 3)
    print(by_square[other], by_square[1, other], list(by_square.values()))
    print(other in square.sets[0], other in square.sets[1], other in square.sets[2][0])
    print(Square("", 5) in deep[0], Square("", 9) in deep[1][1][Square("", 6)][Square("", 7)])
    push(2)
    print(Single() is single, single.what, words, stack, stack.name, metres + 1, type(metres))
    print(trouble.args, trouble.errno, trouble.more, repr(plain), place, place.far())
    local = class_in_a_function(5)
    print(local("l", 1).area(), local.both, hasattr(local, "double"), heirs, local.__module__)
